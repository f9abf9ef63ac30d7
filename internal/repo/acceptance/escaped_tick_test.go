package acceptance

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/simulation"
)

func TestScanExplainsEscapedTick(t *testing.T) {
	const input = `{"tick":"<aws.scheduler.scheduled-time>"}`
	jsonencode := strings.NewReplacer("<", `\u003c`, ">", `\u003e`)

	for name, test := range map[string]struct {
		function *simulation.Function
		code     int
	}{
		"layer":    {&simulation.Function{}, exitFailed},
		"Wrap":     {&simulation.Function{Runtime: simulation.GoWrap}, exitFailed},
		"Start":    {&simulation.Function{Runtime: simulation.GoStart}, exitFailed},
		"long job": {&simulation.Function{Spec: `{"finishWithin": "1h"}`}, exitFailed},
		"listed":   {&simulation.Function{Variables: []string{"SOLOTICK_INPUTS=[" + input + "]"}}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation.Installation) {
				f := test.function
				f.Name = "report"
				f.Schedule = simulation.Hourly
				f.Scheduler = true
				f.Input = jsonencode.Replace(input)
				s.Deploy(f)

				text := s.Want(test.code, "scan", "jsonencode").String()
				for _, advice := range []string{"set SOLOTICK_INPUTS", "add the input", `"tick"`} {
					if strings.Contains(text, advice) {
						s.Errorf("scan advises %q:\n%s", advice, text)
					}
				}

				f.Input = input
				f.Variables = nil
				s.Deploy(f)
				s.PassTicks(f, 1)
				if text := s.Want(0, "scan", "once per tick").String(); strings.Contains(text, "jsonencode") {
					s.Errorf("scan reports the corrected input:\n%s", text)
				}
			})
		})
	}
}
