package check

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"
)

func TestOnlyFiringObserverAlarmFails(t *testing.T) {
	const (
		runbook  = "Runbook: https://github.com/solotick/solotick/blob/main/docs/operations.md"
		observer = runbook + "#alarm-observer"
	)
	for name, test := range map[string]struct {
		description string
		state       types.StateValue
		age         time.Duration
		want        string
	}{
		"firing":             {observer, types.StateValueAlarm, 31 * time.Minute, Broken},
		"recovered":          {observer, types.StateValueOk, time.Hour, Held},
		"new, without data":  {observer, types.StateValueInsufficientData, 31 * time.Minute, Held},
		"updated and firing": {observer, types.StateValueAlarm, time.Minute, Broken},
		"another alarm":      {runbook + "#alarm-history", types.StateValueAlarm, time.Hour, Held},
		"a user's alarm":     {"The observer is slow.", types.StateValueAlarm, time.Hour, Held},
	} {
		inAccount(t, name, func(a *account) {
			alarm := &a.alarms[0]
			alarm.AlarmDescription = &test.description
			alarm.StateValue = test.state
			alarm.AlarmConfigurationUpdatedTimestamp = aws.Time(time.Now().Add(-test.age))

			a.wantResult("alarms", test.want)
		})
	}
}
