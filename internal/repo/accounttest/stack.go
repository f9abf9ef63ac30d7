package accounttest

import (
	"cmp"
	"strings"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/contract/schedule"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

const queueURL = "https://sqs.us-east-1.amazonaws.com/000000000000/"

// GeneratedName returns a name like the one that CloudFormation gives to a job's resource. The length matters,
// because the lock item and the commands shorten or drop what does not fit.
func GeneratedName(jobName, resource string) string {
	return "shop-" + jobName + resource + "5E1F2A7B-Xq3LmN8pRt2V"
}

// AsDeployed completes a job's entry in the manifest as cdk.NewDeployment does. A test in package cdk compares
// the two.
//
// The function has the job's name by default, so that a test can refer to it. The schedule has the function's name.
func AsDeployed(j manifest.Job) manifest.Job {
	j.Spec.Timeout = cmp.Or(j.Spec.Timeout, job.DefaultTimeout)
	j.Spec = schedule.WithInterval(j.Spec.WithDefaults())

	name := j.Spec.Name
	j.Function = cmp.Or(j.Function, name)
	j.Logs = cmp.Or(j.Logs, GeneratedName(name, "Logs"))
	j.Failed = cmp.Or(j.Failed, queueURL+GeneratedName(name, "Failed"))
	j.Undelivered = cmp.Or(j.Undelivered, queueURL+GeneratedName(name, "Undelivered"))
	j.NoMetrics = true

	if j.Spec.After == "" {
		j.Schedule, _, _ = strings.Cut(j.Function, ":")
	}
	if j.Spec.FinishWithin > 0 {
		j.Observer = cmp.Or(j.Observer, installation.Observer)
	}
	return j
}
