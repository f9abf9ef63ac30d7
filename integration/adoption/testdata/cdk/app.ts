import { App, Duration, Stack } from "aws-cdk-lib";
import { aws_events as events, aws_events_targets as targets, aws_iam as iam, aws_lambda as lambda, aws_ssm as ssm } from "aws-cdk-lib";

const stack = new Stack(new App(), "digest-cdk");
const fn = new lambda.Function(stack, "Digest", {
  functionName: "digest-cdk",
  runtime: lambda.Runtime.PYTHON_3_11,
  handler: "app.handler",
  code: lambda.Code.fromAsset("function"),
  timeout: Duration.seconds(60),
});
new events.Rule(stack, "Hourly", { ruleName: "digest-cdk", schedule: events.Schedule.rate(Duration.hours(1)), targets: [new targets.LambdaFunction(fn)] });

fn.addLayers(lambda.LayerVersion.fromLayerVersionArn(fn, "Solotick", ssm.StringParameter.valueForStringParameter(fn, "/solotick/layer"))); // solotick
fn.role!.addManagedPolicy(iam.ManagedPolicy.fromManagedPolicyName(fn, "SolotickPolicy", `solotick-${fn.stack.region}`)); // solotick
fn.addEnvironment("AWS_LAMBDA_EXEC_WRAPPER", "/opt/solotick"); // solotick
