package readme

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit"
)

// The lock sample's tests accept only correct handlers.
func TestCreditTestSample(t *testing.T) {
	slow.SkipIfShort(t)
	executable := buildCreditTest(t)

	t.Run("unedited", func(t *testing.T) { checkUneditedCredit(t, executable) })
	for _, edit := range creditEdits {
		t.Run(edit.name, func(t *testing.T) { edit.check(t, executable) })
	}
}

// checkUneditedCredit runs all the tests in memory, and then with a server.
func checkUneditedCredit(t *testing.T, executable string) {
	t.Helper()
	db, address := serve(t)

	for _, endpoint := range []string{"", "http://" + address} {
		test := exec.CommandContext(t.Context(), executable)
		test.Env = []string{"DYNAMODB_ENDPOINT=" + endpoint, "AWS_EC2_METADATA_DISABLED=true"}
		if out, err := test.CombinedOutput(); err != nil {
			t.Errorf("DYNAMODB_ENDPOINT=%s: %v\n%s", endpoint, err, out)
		}
	}

	tables, err := db.Client().ListTables(t.Context(), &dynamodb.ListTablesInput{})
	if err != nil {
		t.Fatal(err)
	}
	var balance int64
	for _, table := range tables.TableNames {
		if strings.HasPrefix(table, "shop-") {
			item := db.Item(table, lockkit.Item{"pk": attribute.String("BALANCE#ada")})
			balance, _ = attribute.Integer(item["balance"])
		}
	}
	if balance != 150 {
		t.Errorf("the server has the balance %d, want 150", balance)
	}
}

// buildCreditTest compiles the editable example with its tests, without changing the source tree.
func buildCreditTest(t *testing.T) (executable string) {
	t.Helper()
	example, err := filepath.Abs(filepath.Dir("../../../" + creditExample))
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{
		filepath.Join(example, "main.go"): filepath.Join(dir, "main.go"),
	}})
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{
		"main.go":      editableCredit(t),
		"overlay.json": string(overlay),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	executable = filepath.Join(dir, "credit.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", filepath.Join(dir, "overlay.json"), "-o", executable, example)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return executable
}
