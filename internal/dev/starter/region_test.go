package starter

import (
	"strconv"
	"strings"
	"testing"
)

func TestNewWritesRegionIntoStage(t *testing.T) {
	for _, region := range []string{"", "eu-west-1", `not "a" Region`} {
		root := t.TempDir()
		mustNew(t, root, Job{Name: "shop", Region: region})

		if want := `Account: "", Region: ` + strconv.Quote(region) + ",\n"; !strings.Contains(read(t, root+"/shop")[appFile], want) {
			t.Errorf("the stage lacks %s", want)
		}
	}
}
