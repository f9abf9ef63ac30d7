# The test appends properties to the function.
Transform: AWS::Serverless-2016-10-31
Resources:
  Logs:
    Type: AWS::Logs::LogGroup
    Properties: {LogGroupName: /aws/lambda/report}
  Report:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: report
      Runtime: python3.11
      Handler: index.handler
      Timeout: 60
      InlineCode: |
        import json, os, urllib.request

        def handler(event: dict[str, str], context: object) -> None:
            run = json.load(urllib.request.urlopen(os.environ["SOLOTICK_RUN"] + "/run"))
            with open(event["file"], "a") as runs:
                print(event["tick"], "since", run.get("since"), file=runs)
