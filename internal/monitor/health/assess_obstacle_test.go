package health

import (
	"testing"

	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/history"
	"github.com/solotick/solotick/internal/runner/control"
)

func TestObstacleEndsWithTickOrDeployment(t *testing.T) {
	watched := history.Watched{Obstacle: "denied", ObstacleAt: clockAt(2)}
	for _, c := range []struct {
		name     string
		chain    *control.Chain
		deployed int
		want     string
	}{
		{"unfinished tick", &control.Chain{}, 1, "denied"},
		{"finished tick", nil, 1, ""},
		{"later deployment", &control.Chain{}, 3, ""},
	} {
		if got := Obstacle(catalog.Job{Deployed: clockAt(c.deployed)}, control.State{Chain: c.chain}, watched); got != c.want {
			t.Errorf("%s: obstacle = %q, want %q", c.name, got, c.want)
		}
	}
}
