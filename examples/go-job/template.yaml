# Deploys a Go job. For the commands, see
# https://github.com/solotick/solotick/blob/main/docs/deploy.md#deploy-a-go-job-with-typescript-or-sam
Transform: AWS::Serverless-2016-10-31
Resources:
  Shop:
    Type: AWS::Serverless::SimpleTable
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      PrimaryKey: {Name: pk, Type: String}

  # The job's lock is in the table that `solotick install` created.
  Refill:
    Type: AWS::Serverless::Function
    Metadata:
      SkipBuild: true # `make deploy` builds the executable
    Properties:
      FunctionName: !Sub ${AWS::StackName}-refill # a new name gives the job a new lock
      Runtime: provided.al2023
      Architectures: [x86_64] # must match GOARCH in the Makefile
      Handler: bootstrap
      CodeUri: dist/refill # SAM uploads every file here, so never name a directory that can contain .env
      Timeout: 120 # includes the wait for a crashed run's lease
      Environment:
        Variables:
          SOLOTICK_SPEC: '{"name": "refill"}' # the job's settings
          SHOP_TABLE: !Ref Shop
      Policies:
        - "{{resolve:ssm:/solotick/policy}}"
        - Version: "2012-10-17"
          Statement:
            - Effect: Allow
              Action: dynamodb:UpdateItem
              Resource: !GetAtt Shop.Arn
      Events:
        Hourly:
          Type: Schedule
          Properties:
            Schedule: rate(1 hour)
