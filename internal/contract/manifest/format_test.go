package manifest_test

import (
	"testing"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/repo/stored"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// A stack stores the manifest, and the installation's observer stores each long job.
func TestStoredFormatOfManifest(t *testing.T) {
	stored.JSON[manifest.Manifest](t, `{
		"table": {"name": "locks", "pk": "id", "sk": "sort", "ttl": "expires"},
		"bus": "events",
		"jobs": [{
			"spec": `+stored.Encode(t, job.Spec{Name: "report"})+`,
			"function": "f", "schedule": "s", "logs": "l", "failed": "q1", "undelivered": "q2", "window": 1, "language": "python",
			"event": {"a": 2}, "disabled": true, "observer": "o", "observer_rule": "r", "observer_schedule": "c",
			"no_metrics": true, "alert_after": 3, "invalid": "problem"
		}],
		"version": "v1", "alerts": "topic", "topic": "arn", "retention": 4
	}`)
}
