package statuscode

import (
	"errors"
	"strings"
	"testing"
)

func TestCheckFindsOnlyTopLevelServerError(t *testing.T) {
	for response, want := range map[string]int{
		`{"statusCode": 500, "body": "hunter2"}`: 500,
		`{"statusCode": 599}`:                    599,
		`{"statusCode": "503"}`:                  503,
		`{"statusCode": 502.0}`:                  502,

		`{"statusCode": 200}`:             0,
		`{"statusCode": 499}`:             0,
		`{"statusCode": 600}`:             0,
		`{"statusCode": null}`:            0,
		`{"statusCode": "failed"}`:        0,
		`{"statusCode": [500]}`:           0,
		`{"StatusCode": 500}`:             0,
		`{"result": {"statusCode": 500}}`: 0,
		`[{"statusCode": 500}]`:           0,
		`"{\"statusCode\": 500}"`:         0,
		`{"statusCode": 500`:              0,
		`500`:                             0,
		``:                                0,
	} {
		got := 0
		if err, is := errors.AsType[*ServerError](Check([]byte(response))); is {
			got = err.Code
		}
		if got != want {
			t.Errorf("%s: got the code %d, want %d", response, got, want)
		}
	}
}

func TestErrorOmitsBody(t *testing.T) {
	if err := Check([]byte(`{"statusCode": 500, "body": "hunter2"}`)); strings.Contains(err.Error(), "hunter2") {
		t.Errorf("got %v", err)
	}
}
