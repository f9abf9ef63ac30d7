service: digest
provider:
  name: aws
  region: eu-central-1
  runtime: python3.11
  iam: {role: {managedPolicies: ["${ssm:/solotick/policy}"]}} # solotick
functions:
  digest:
    name: digest-serverless
    handler: function/app.handler
    timeout: 60
    events:
      - schedule: {name: digest-serverless, rate: [rate(1 hour)]}
    layers: ["${ssm:/solotick/layer}"] # solotick
    environment: {AWS_LAMBDA_EXEC_WRAPPER: /opt/solotick} # solotick
