package cloud

import (
	"cmp"
	"net/http"
	"path"

	"github.com/solotick/solotick/events"
)

const schedulePrefix = "/schedules/"

// getSchedule implements Scheduler's GetSchedule. Local schedules always match the manifest.
func (a *Account) getSchedule(w http.ResponseWriter, name string) {
	for _, j := range a.Manifest().Jobs {
		if j.Schedule != name {
			continue
		}
		input, err := j.Input([]byte(events.ScheduleInput))
		if err != nil {
			respond(w, http.StatusInternalServerError, newError("InternalServerException", "%v", err))
			return
		}
		state := "ENABLED"
		if j.Disabled {
			state = "DISABLED"
		}
		respond(w, http.StatusOK, map[string]any{
			"Arn": arn("scheduler", "schedule/default/"+name), "Name": name, "GroupName": "default", "State": state,
			"ScheduleExpression": j.Spec.Schedule, "ScheduleExpressionTimezone": cmp.Or(j.Spec.TimeZone, "UTC"), "FlexibleTimeWindow": map[string]string{"Mode": "OFF"},
			"Target": map[string]any{
				"Arn": arn("lambda", "function:"+j.Function), "RoleArn": arn("iam", "role/"+name), "Input": string(input),
				"DeadLetterConfig": map[string]string{"Arn": arn("sqs", path.Base(j.Undelivered))},
			},
		})
		return
	}
	respond(w, http.StatusNotFound, newError("ResourceNotFoundException", "Schedule %s does not exist.", name))
}

// arn returns the ARN of a resource in the emulated account.
func arn(service, resource string) string {
	return "arn:aws:" + service + ":us-east-1:000000000000:" + resource
}
