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

// attributeConstant matches an attribute's constant, its name and the start of any comment on that line.
var attributeConstant = regexp.MustCompile(`\b([Aa]ttr[A-Z]\w*) += "(\w+)"( +// \w)?`)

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
	found := 0
	lockFormat := read(root + "lockkit/format_test.go")
	jobFormat := read(root + "internal/runner/wire/format_test.go")
	for _, file := range append(files, root+"internal/base/lockitem/lockitem.go") {
		source := read(file)
		for _, match := range attributeConstant.FindAllStringSubmatch(source, -1) {
			constant, name, lineComment := match[1], match[2], match[3]
			found++
			if _, err := lockkit.New(dynamodb.New(dynamodb.Options{}), "locks", lockkit.WithKeys(name, "")); err == nil {
				t.Errorf("add the attribute %q to lockitem.Reserved", name)
			}
			if lineComment == "" && !strings.Contains(source, "// "+constant+" ") {
				t.Errorf("describe the attribute %q in a comment on %s", name, constant)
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
