package arch

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/lockkit"
)

// An attribute that is not reserved could also be the table's key or TTL attribute.
func TestEveryLockAttributeIsReservedAndDocumented(t *testing.T) {
	const root = "../../../"
	read := func(name string) string {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	files, _ := filepath.Glob(root + "internal/runner/wire/*.go")
	page, found := read(root+"docs/architecture.md"), 0
	lockFormat := read(root + "lockkit/format_test.go")
	jobFormat := read(root + "internal/runner/wire/format_test.go")
	for _, file := range append(files, root+"internal/base/lockitem/lockitem.go") {
		for _, match := range regexp.MustCompile(`\b[Aa]ttr[A-Z]\w* += "(\w+)"`).FindAllStringSubmatch(read(file), -1) {
			name := match[1]
			found++
			if _, err := lockkit.New(dynamodb.New(dynamodb.Options{}), "locks", lockkit.WithKeys(name, "")); err == nil {
				t.Errorf("add the attribute %q to lockitem.Reserved", name)
			}
			if !strings.Contains(page, "| `"+name+"`") && !strings.Contains(page, ", `"+name+"` |") {
				t.Errorf("add the attribute %q to the table in docs/architecture.md", name)
			}
			if key := `"` + name + `":`; !strings.Contains(lockFormat, key) && !strings.Contains(jobFormat, "stored.Item{"+key) {
				t.Errorf("add a literal of the attribute %q to format_test.go in package wire", name)
			}
		}
	}
	if found < 25 {
		t.Errorf("found only %d attributes: update this test's pattern", found)
	}
}
