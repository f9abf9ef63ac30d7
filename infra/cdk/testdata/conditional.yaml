# These resources have Fn::If in each property that the search for other triggers reads.
Conditions:
  Prod: !Equals [!Ref "AWS::Region", us-east-1]
Resources:
  Queue:
    Type: AWS::SQS::Queue
  OneTarget:
    Type: AWS::Events::Rule
    Properties:
      ScheduleExpression: rate(1 hour)
      Targets: [!If [Prod, {Id: a, Arn: !GetAtt Queue.Arn}, !Ref "AWS::NoValue"]]
  AllTargets:
    Type: AWS::Events::Rule
    Properties:
      ScheduleExpression: rate(1 hour)
      State: !If [Prod, ENABLED, DISABLED]
      Targets: !If [Prod, [{Id: a, Arn: !GetAtt Queue.Arn}], !Ref "AWS::NoValue"]
  Schedule:
    Type: AWS::Scheduler::Schedule
    Properties:
      ScheduleExpression: rate(1 hour)
      State: !If [Prod, ENABLED, DISABLED]
      FlexibleTimeWindow: {Mode: "OFF"}
      Target: !If
        - Prod
        - {Arn: !GetAtt Queue.Arn, RoleArn: "arn:aws:iam::123456789012:role/prod"}
        - {Arn: !GetAtt Queue.Arn, RoleArn: "arn:aws:iam::123456789012:role/test"}
  Version:
    Type: AWS::Lambda::Version
    Properties:
      FunctionName: !If [Prod, prod, test]
  Alias:
    Type: AWS::Lambda::Alias
    Properties:
      Name: live
      FunctionName: !If [Prod, prod, test]
      FunctionVersion: !GetAtt Version.Version
