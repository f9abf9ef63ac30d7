# To try the function locally, run this command in this directory:
#
#   solotick invoke Report --schema template.yaml --keep-event --command Report=function/runtime.sh
#
# Before you deploy, run `chmod 755 function/*`, because Lambda runs those files as another user.
Transform: AWS::Serverless-2016-10-31
Resources:
  Report:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: provided.al2023
      Handler: bootstrap
      CodeUri: function # SAM uploads every file here, so never name a directory that can contain .env
      Timeout: 30
      Events:
        Nightly: {Type: Schedule, Properties: {Schedule: "cron(0 2 * * ? *)"}}
      Layers: ["{{resolve:ssm:/solotick/layer}}"]
      Policies: ["{{resolve:ssm:/solotick/policy}}"]
      Environment: {Variables: {AWS_LAMBDA_EXEC_WRAPPER: /opt/solotick}}
