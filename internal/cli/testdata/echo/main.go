// Command echo is a Lambda function that is not a job. It returns its event, after the number of
// seconds in the event's field sleep.
package main

import (
	"time"

	"github.com/aws/aws-lambda-go/lambda"
)

func main() {
	lambda.Start(func(event map[string]any) (map[string]any, error) {
		seconds, _ := event["sleep"].(float64)
		time.Sleep(time.Duration(seconds) * time.Second)
		return event, nil
	})
}
