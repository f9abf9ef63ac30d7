# Opens and resolves PagerDuty incidents for solotick's alerts. Deploy one stack for each PagerDuty
# service, in the installation's account and Region:
#
#   aws cloudformation deploy --template-file template.yaml --capabilities CAPABILITY_IAM \
#     --stack-name page-payments --parameter-overrides RoutingKey=KEY Teams=payments
#
# Deploy exactly one fallback stack. It receives the installation's alarms, untagged jobs and all
# teams except the listed ones, so list every team that has its own stack:
#
#   aws cloudformation deploy --template-file template.yaml --capabilities CAPABILITY_IAM \
#     --stack-name page-platform --parameter-overrides RoutingKey=KEY Fallback=true Teams=payments,search
#
# Then run `solotick check --test-alert JOB` for a team, or `solotick check --test-alert` for the fallback.
Description: Sends solotick's alerts to a PagerDuty service

Parameters:
  RoutingKey:
    Description: Key of an Events API v2 integration. Roles that can read the rules' targets can read it
    Type: String
    NoEcho: true
    AllowedPattern: "[A-Za-z0-9]{32}"
  Teams:
    Description: Tag values that this stack receives, or that a fallback stack ignores
    Type: CommaDelimitedList
    Default: (none)
  Fallback:
    Description: Whether to receive the installation's alarms and all jobs except the jobs of Teams
    Type: String
    AllowedValues: ["false", "true"]
    Default: "false"
  Endpoint:
    Description: For PagerDuty's EU service region, use https://events.eu.pagerduty.com/v2/enqueue
    Type: String
    Default: https://events.pagerduty.com/v2/enqueue
  Bus:
    Description: Event bus of the installation, or of a project stack
    Type: String
    Default: solotick
  AlarmPrefix:
    Description: Start of the names of the observer's alarms
    Type: String
    Default: solotick-Monitoring

Conditions:
  IsFallback: !Equals [!Ref Fallback, "true"]

Resources:
  Jobs:
    Type: AWS::Events::Rule
    Properties:
      EventBusName: !Ref Bus
      EventPattern:
        source: [solotick.alerts]
        detail:
          action: [trigger, resolve] # a notice opens no incident
          tag: !If [IsFallback, [{anything-but: !Ref Teams}], !Ref Teams] # an untagged job has the tag ""
      Targets:
        - Id: pagerduty
          Arn: !GetAtt Destination.Arn
          RoleArn: !GetAtt Role.Arn
          DeadLetterConfig: {Arn: !GetAtt Undelivered.Arn}
          # EventBridge does not escape values, so do not insert $.detail.job or $.detail.cause.
          InputTransformer:
            InputPathsMap:
              action: $.detail.action
              key: $.detail.key
              summary: $.detail.summary
              account: $.detail.account
              region: $.detail.region
              function: $.detail.function
              state: $.detail.state
              command: $.detail.command
              runbook: $.detail.runbook
            InputTemplate: !Sub >-
              {"routing_key": "${RoutingKey}", "event_action": "<action>", "dedup_key": "<key>",
              "payload": {"summary": "<summary>", "source": "<account>/<region>", "severity": "error",
              "component": "<function>", "class": "<state>", "custom_details": {"command": "<command>"}},
              "links": [{"href": "<runbook>", "text": "Runbook"}]}

  # CloudWatch publishes to the default bus. Alarms do not depend on the observer or the lock table.
  Alarms:
    Type: AWS::Events::Rule
    Condition: IsFallback
    Properties:
      EventPattern:
        source: [aws.cloudwatch]
        detail-type: [CloudWatch Alarm State Change]
        detail:
          alarmName: [{prefix: !Ref AlarmPrefix}]
          state: {value: [ALARM]}
      Targets:
        - Id: pagerduty
          Arn: !GetAtt Destination.Arn
          RoleArn: !GetAtt Role.Arn
          DeadLetterConfig: {Arn: !GetAtt Undelivered.Arn}
          InputTransformer:
            InputPathsMap:
              account: $.account
              region: $.region
              name: $.detail.alarmName
              description: $.detail.configuration.description
            InputTemplate: !Sub >-
              {"routing_key": "${RoutingKey}", "event_action": "trigger", "dedup_key": "<account>/<region>/<name>",
              "payload": {"summary": "solotick: <description>", "source": "<account>/<region>", "severity": "critical"}}

  ClearedAlarms:
    Type: AWS::Events::Rule
    Condition: IsFallback
    Properties:
      EventPattern:
        source: [aws.cloudwatch]
        detail-type: [CloudWatch Alarm State Change]
        detail:
          alarmName: [{prefix: !Ref AlarmPrefix}]
          state: {value: [OK]}
      Targets:
        - Id: pagerduty
          Arn: !GetAtt Destination.Arn
          RoleArn: !GetAtt Role.Arn
          DeadLetterConfig: {Arn: !GetAtt Undelivered.Arn}
          InputTransformer:
            InputPathsMap:
              account: $.account
              region: $.region
              name: $.detail.alarmName
            InputTemplate: !Sub >-
              {"routing_key": "${RoutingKey}", "event_action": "resolve", "dedup_key": "<account>/<region>/<name>"}

  # A connection requires credentials, but PagerDuty reads only the routing key in the body.
  Connection:
    Type: AWS::Events::Connection
    Properties:
      AuthorizationType: API_KEY
      AuthParameters:
        ApiKeyAuthParameters: {ApiKeyName: X-Unused, ApiKeyValue: unused}

  Destination:
    Type: AWS::Events::ApiDestination
    Properties:
      ConnectionArn: !GetAtt Connection.Arn
      InvocationEndpoint: !Ref Endpoint
      HttpMethod: POST
      InvocationRateLimitPerSecond: 2 # EventBridge queues the rest, which avoids PagerDuty's throttling

  Role:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - {Effect: Allow, Principal: {Service: events.amazonaws.com}, Action: "sts:AssumeRole"}
      Policies:
        - PolicyName: invoke
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: events:InvokeApiDestination
                # AWS documents the second form for policies. It lacks the destination's ID.
                Resource: [!GetAtt Destination.Arn, !GetAtt Destination.ArnForPolicy]

  # Holds the events that PagerDuty rejected, or did not accept within 24 hours, with the error.
  Undelivered:
    Type: AWS::SQS::Queue
    Properties:
      MessageRetentionPeriod: 1209600

  UndeliveredPolicy:
    Type: AWS::SQS::QueuePolicy
    Properties:
      Queues: [!Ref Undelivered]
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: {Service: events.amazonaws.com}
            Action: sqs:SendMessage
            Resource: !GetAtt Undelivered.Arn
            Condition:
              ArnEquals:
                aws:SourceArn: !If [IsFallback, [!GetAtt Jobs.Arn, !GetAtt Alarms.Arn, !GetAtt ClearedAlarms.Arn], !GetAtt Jobs.Arn]

Outputs:
  Undelivered:
    Description: Queue to read if a test alert does not arrive
    Value: !Ref Undelivered
