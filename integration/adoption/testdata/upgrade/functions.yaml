  Steady:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: steady
      Runtime: provided.al2023
      Handler: bootstrap
      CodeUri: "@CODE@"
      Timeout: 60
      Events:
        Daily: {Type: Schedule, Properties: {Name: steady, Schedule: "@SCHEDULE@"}}
      Policies: ["{{resolve:ssm:/solotick/policy}}"]
      Environment: {Variables: {SOLOTICK_SPEC: '{"name": "steady"}', JOB: steady, FIRST_TICK: "@FIRST_TICK@", TEST_DIR: "@DIR@"}}
  Late:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: late
      Runtime: provided.al2023
      Handler: bootstrap
      CodeUri: "@CODE@"
      Timeout: 60
      Events:
        Daily: {Type: Schedule, Properties: {Name: late, Schedule: "@SCHEDULE@"}}
      Policies: ["{{resolve:ssm:/solotick/policy}}"]
      Environment: {Variables: {SOLOTICK_SPEC: '{"name": "late"}', JOB: late, FIRST_TICK: "@FIRST_TICK@", TEST_DIR: "@DIR@"}}
  Failing:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: failing
      Runtime: provided.al2023
      Handler: bootstrap
      CodeUri: "@CODE@"
      Timeout: 60
      Events:
        Daily: {Type: Schedule, Properties: {Name: failing, Schedule: "@SCHEDULE@"}}
      Policies: ["{{resolve:ssm:/solotick/policy}}"]
      Environment: {Variables: {SOLOTICK_SPEC: "{}", JOB: failing, PLAIN: "true", TEST_DIR: "@DIR@"}}
  Unfinished:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: unfinished
      Runtime: provided.al2023
      Handler: bootstrap
      CodeUri: "@CODE@"
      Timeout: 60
      Events:
        Daily: {Type: Schedule, Properties: {Name: unfinished, Schedule: "@SCHEDULE@"}}
      Policies: ["{{resolve:ssm:/solotick/policy}}"]
      Tags: {"solotick:continue": "true"}
      Environment: {Variables: {SOLOTICK_SPEC: '{"name": "unfinished", "finishWithin": "2h"}', JOB: unfinished, TEST_DIR: "@DIR@"}}
  Missed:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: missed
      Runtime: python3.11
      Handler: book.handler
      CodeUri: function/
      Layers: ["{{resolve:ssm:/solotick/layer}}"]
      Timeout: 60
      Events:
        Daily: {Type: Schedule, Properties: {Name: missed, Schedule: "@SCHEDULE@"}}
      Policies: ["{{resolve:ssm:/solotick/policy}}"]
      Environment: {Variables: {AWS_LAMBDA_EXEC_WRAPPER: /opt/solotick, TEST_DIR: "@DIR@"}}
