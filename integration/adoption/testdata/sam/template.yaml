Transform: AWS::Serverless-2016-10-31
Resources:
  Digest:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: digest-sam
      Runtime: python3.11
      Handler: app.handler
      CodeUri: function/
      Timeout: 60
      Events:
        Hourly: {Type: Schedule, Properties: {Name: digest-sam, Schedule: rate(1 hour)}}
      Layers: ["{{resolve:ssm:/solotick/layer}}"] # solotick
      Policies: ["{{resolve:ssm:/solotick/policy}}"] # solotick
      Environment: {Variables: {AWS_LAMBDA_EXEC_WRAPPER: /opt/solotick}} # solotick
