package schema

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

// Read finds functions scheduled by SAM events, EventBridge rules and Scheduler.
func TestReadHandwrittenTemplate(t *testing.T) {
	s, err := Read([]byte(`# The shop.
AWSTemplateFormatVersion: 2010-09-09
Transform: AWS::Serverless-2016-10-31
Parameters:
  Nightly: {Type: String, Default: "cron(0 2 * * ? *)"}
  Key: {Type: "AWS::SSM::Parameter::Value<String>", Default: /shop/key}
Mappings:
  Accounts: {123456789012: {stage: prod}}
Globals:
  Function:
    Runtime: python3.13
    Timeout: 60
    Environment: {Variables: {STAGE: !Sub "${AWS::StackName}-x"}}
Resources:
  Orders: {Type: AWS::Serverless::SimpleTable}
  Stock:
    Type: AWS::Serverless::SimpleTable
    Properties: {TableName: stock, PrimaryKey: {Name: sku, Type: Number}}
  Report:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: nightly-report
      Handler: app.handler
      CodeUri: reports/
      MemorySize: 256
      Environment: {Variables: {BATCH: 1000000, RATE: "0.5", DRY: false, ACCOUNT: "123456789012", ORDERS: !Ref Orders, STOCK: !GetAtt Stock.Arn, API_KEY: !Ref Key}}
      Events:
        Web: {Type: Api, Properties: {Path: /, Method: get}}
        Night: {Type: Schedule, Properties: {Schedule: !Ref Nightly}}
  Cleanup:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: !Sub "${AWS::StackName}-cleanup"
      Handler: index.handler
      Runtime: nodejs22.x
      Events:
        Noon: {Type: ScheduleV2, Properties: {ScheduleExpression: "cron(0 12 * * ? *)", ScheduleExpressionTimezone: Europe/Berlin, Input: '{"keep": 30}'}}
  Plain:
    Type: AWS::Lambda::Function
    Properties: {Runtime: python3.13, Handler: a.b, Code: plain}
  PlainRule:
    Type: AWS::Events::Rule
    Properties: {ScheduleExpression: rate(1 hour), Targets: [{Id: a, Arn: !GetAtt Plain.Arn, Input: '{"of": "all"}'}]}
  Twice:
    Type: AWS::Serverless::Function
    Properties:
      Events: {A: {Type: Schedule, Properties: {Schedule: rate(1 hour)}}, B: {Type: Schedule, Properties: {Schedule: rate(1 day)}}}
  Web: {Type: AWS::Serverless::Function, Properties: {Events: {Web: {Type: Api}}}}
  InGo: {Type: AWS::Serverless::Function, Properties: {Runtime: provided.al2023, Events: {A: {Type: Schedule}}}}
  Image: {Type: AWS::Serverless::Function, Properties: {PackageType: Image, Events: {A: {Type: Schedule}}}}
  Uploaded: {Type: AWS::Serverless::Function, Properties: {CodeUri: "s3://bucket/a.zip", Events: {A: {Type: Schedule}}}}
`))
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(s.Names(), " "); got != "Orders stock" || *s.Tables[0].KeySchema[0].AttributeName != "id" || s.Tables[1].AttributeDefinitions[0].AttributeType != "N" {
		t.Errorf("got the tables %s: %+v", got, s.Tables)
	}
	stage := map[string]string{"STAGE": ""}
	want := map[string]JobSettings{
		"nightly-report": {
			Timeout: time.Minute, MemoryMB: 256,
			Tables: map[string]string{"ORDERS": "Orders", "STOCK": "stock"}, Settings: map[string]string{"BATCH": "1000000", "RATE": "0.5", "DRY": "false"},
			Others:   map[string]string{"ACCOUNT": "", "STAGE": "", "API_KEY": "Parameter Store /shop/key"},
			Withheld: map[string]string{"ACCOUNT": "123456789012", "STAGE": "local-x"},
			Wrapped:  &Wrapped{Runtime: "python3.13", Handler: "app.handler", Code: "reports/"},
		},
		"Cleanup": {
			Timeout: time.Minute, Tables: map[string]string{}, Others: stage, Withheld: map[string]string{"STAGE": "local-x"},
			Wrapped: &Wrapped{Runtime: "nodejs22.x", Handler: "index.handler", Code: "."},
		},
		"Plain": { // Globals do not apply, so it has Lambda's default timeout
			Timeout: 3 * time.Second, Tables: map[string]string{}, Others: map[string]string{},
			Wrapped: &Wrapped{Runtime: "python3.13", Handler: "a.b", Code: "plain"},
		},
		"Twice": {
			Timeout: time.Minute, Tables: map[string]string{}, Others: stage, Withheld: map[string]string{"STAGE": "local-x"},
			Wrapped: &Wrapped{Runtime: "python3.13", Code: "."},
		},
	}
	triggers := map[string][]Trigger{
		"nightly-report": {{Name: "Night", SAM: true, Resource: "ReportNight", Schedule: "cron(0 2 * * ? *)"}},
		"Cleanup":        {{Name: "Noon", SAM: true, Resource: "CleanupNoon", Scheduler: true, Schedule: "cron(0 12 * * ? *)", TimeZone: "Europe/Berlin", Input: `{"keep": 30}`}},
		"Plain":          {{Name: "PlainRule", Resource: "PlainRule", Schedule: "rate(1 hour)", Input: `{"of": "all"}`}},
		"Twice":          {{Name: "A", SAM: true, Resource: "TwiceA", Schedule: "rate(1 hour)"}, {Name: "B", SAM: true, Resource: "TwiceB", Schedule: "rate(1 day)"}},
	}
	for name, want := range want {
		got := s.Jobs[name]
		if a := got.Adoption; a == nil || !a.Source || !reflect.DeepEqual(a.Triggers, triggers[name]) {
			t.Errorf("%s: got %+v, want the triggers %+v", name, a, triggers[name])
		}
		if got.Adoption, got.Notes = nil, nil; !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v %+v\nwant %+v %+v", name, got, got.Wrapped, want, want.Wrapped)
		}
	}
	for _, name := range []string{"InGo", "Image", "Uploaded"} {
		if a := s.Jobs[name].Adoption; a == nil || a.Source {
			t.Errorf("%s: got %+v, want a function without a source directory", name, a)
		}
	}
	if len(s.Jobs) != 7 {
		t.Errorf("got %d jobs, want 7", len(s.Jobs))
	}
}

// Numbers may be quoted or come from parameter defaults. Table references have several forms.
func TestReadEquivalentValueForms(t *testing.T) {
	s, err := Read([]byte(`
Parameters:
  Stage: {Type: String, Default: dev}
  Seconds: {Type: Number, Default: "45"}
Resources:
  Stock: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: !Sub "${Stage}-stock"}}
  Orders: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: orders}}
  Digest:
    Type: AWS::Serverless::Function
    Properties:
      Timeout: !Ref Seconds
      MemorySize: "512"
      Environment:
        Variables:
          SAME_NAME: !Sub "${Stage}-stock"
          SUBSTITUTED: !Sub "${Stock}"
          SUBSTITUTED_ARN: !Sub ${Stock.Arn}
          LONG_FORM: {Fn::GetAtt: Stock.Arn}
          TYPED: orders
          OTHER: !Sub "${Stage}-other"
          STAGE: !Ref Stage
      Events: {Hourly: {Type: Schedule, Properties: {Schedule: rate(1 hour)}}}
`))
	if err != nil {
		t.Fatal(err)
	}
	got := s.Jobs["Digest"]
	if got.Timeout != 45*time.Second || got.MemoryMB != 512 {
		t.Errorf("the timeout is %s, and the memory %d MB", got.Timeout, got.MemoryMB)
	}
	if want := map[string]string{"SAME_NAME": "Stock", "SUBSTITUTED": "Stock", "SUBSTITUTED_ARN": "Stock", "LONG_FORM": "Stock", "TYPED": "orders"}; !reflect.DeepEqual(got.Tables, want) || !reflect.DeepEqual(s.Variables, want) {
		t.Errorf("table variables = %v, common variables = %v", got.Tables, s.Variables)
	}
}

// A SAM function whose SOLOTICK_SPEC contains a job name is a job, even without a schedule
// event.
func TestReadSAMFunctionWithSpec(t *testing.T) {
	s, err := Read([]byte(`
Resources:
  Digest:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: mail-digest-v2
      Runtime: python3.13
      Handler: app.handler
      CodeUri: digest/
      Timeout: 300
      Environment:
        Variables: {"AWS_LAMBDA_EXEC_WRAPPER": "/opt/solotick", "SOLOTICK_SPEC": "{\"name\": \"mail-digest\", \"schedule\": \"rate(1 hour)\"}"}
`))
	if err != nil {
		t.Fatal(err)
	}
	j := s.Jobs["mail-digest"]
	if len(s.Jobs) != 1 || j.Spec.Schedule != "rate(1 hour)" || j.Timeout != 5*time.Minute || !reflect.DeepEqual(*j.Wrapped, Wrapped{Runtime: "python3.13", Handler: "app.handler", Code: "digest/"}) {
		t.Errorf("got %+v, %+v", s.Jobs, j.Wrapped)
	}
}

// Short-form intrinsic functions are converted to their long form.
func TestYAMLAsJSON(t *testing.T) {
	for text, want := range map[string]string{
		"a: !Ref Stock":                         `{"a":{"Ref":"Stock"}}`,
		"a: !GetAtt Stock.Stream.Arn":           `{"a":{"Fn::GetAtt":["Stock","Stream.Arn"]}}`,
		"a: !GetAtt [Stock, Arn]":               `{"a":{"Fn::GetAtt":["Stock","Arn"]}}`,
		"a: !If [Prod, !Ref A, 2]":              `{"a":{"Fn::If":["Prod",{"Ref":"A"},2]}}`,
		"a: !Transform {Name: x}":               `{"a":{"Fn::Transform":{"Name":"x"}}}`,
		"!Condition Prod":                       `{"Condition":"Prod"}`,
		"2026-01-02: 2026-01-02\n012: no":       `{"012":"no","2026-01-02":"2026-01-02"}`,
		"a: &x {b: 1}\nc: {<<: *x, d: 2}":       `{"a":{"b":1},"c":{"b":1,"d":2}}`,
		"a: &x !Ref Stock\nb: *x\nc: [true, ~]": `{"a":{"Ref":"Stock"},"b":{"Ref":"Stock"},"c":[true,null]}`,
	} {
		if got, _, err := fromYAML([]byte(text)); err != nil || string(got) != want {
			t.Errorf("%s\ngot %s, %v\nwant %s", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		"a: [":         "line 1: did not find expected node content; expected `aws dynamodb create-table",
		"a: &x [*x]":   "anchor 'x' value contains itself; expected",
		"a: .nan":      "non-finite number",
		"{a: 1}: text": "invalid map key",
	} {
		if got, _, err := fromYAML([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %s, %v\nwant %s", text, got, err, want)
		}
	}
}

func TestReadAdvisesOnOtherWrapper(t *testing.T) {
	for variables, want := range map[string]string{
		"AWS_LAMBDA_EXEC_WRAPPER: /opt/tracer":                                     "move it to SOLOTICK_WRAPPER",
		"AWS_LAMBDA_EXEC_WRAPPER: /opt/bootstrap":                                  "separate function",
		"AWS_LAMBDA_EXEC_WRAPPER: /opt/solotick, SOLOTICK_WRAPPER: /opt/bootstrap": "separate function",
	} {
		s, err := Read([]byte(`
Resources:
  Job:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: python3.13
      Handler: app.handler
      Events: {Night: {Type: Schedule, Properties: {Schedule: rate(1 day)}}}
      Environment: {Variables: {` + variables + `}}
`))
		if err != nil {
			t.Fatal(err)
		}
		if notes := s.Jobs["Job"].Notes; len(notes) != 1 || !strings.Contains(notes[0], want) {
			t.Errorf("%s: got %q, want %q", variables, notes, want)
		}
	}
}
