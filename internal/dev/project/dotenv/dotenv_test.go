package dotenv

import (
	"errors"
	"maps"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/repo/golden"
	"github.com/solotick/solotick/internal/repo/seed"
)

func environment(name string) (string, bool) { return "/home/me", name == "HOME" }

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"A=b":                        "b",
		"  A =  b c \t":              "b c",
		"export A=b":                 "b",
		"# no\n\n  # no\nA=b\n":      "b",
		"A=host=db port=5432":        "host=db port=5432",
		"A=":                         "",
		"A=''":                       "",
		"A=b=c,d;e":                  "b=c,d;e",
		"A=b # comment":              "b",
		"A=b#c":                      "b#c",
		"A=#fff":                     "#fff",
		"A= # comment":               "",
		"A='b # c' # comment":        "b # c",
		`A="b\tc\n\"d\" \\n"`:        "b\tc\n\"d\" \\n",
		`A='b\tc $B ${B} \'d\''`:     `b\tc $B ${B} 'd'`,
		`A=C:\new\temp`:              `C:\new\temp`,
		`A="C:\dir"`:                 `C:\dir`,
		`A="\{ \x"`:                  `\{ \x`,
		"A=\"b\n  c\"\n":             "b\n  c",
		"A='-----BEGIN\nx=y\n# z'":   "-----BEGIN\nx=y\n# z",
		"A={\"b\": 1}":               `{"b": 1}`,
		"A=it's":                     "it's",
		"A=1\nA=2":                   "2",
		"B=x\nA=$B/${B}_$BB":         "x/x_$BB",
		"B=x\nA=\"$B\\$B\"":          "x$B",
		"A=pa$word $2b$10$x ($(ls)":  "pa$word $2b$10$x ($(ls)",
		"A=${HOME}/x $HOME":          "/home/me/x $HOME",
		"HOME=b\nA=${HOME}":          "b",
		"B=\nA=${B:-c}${B-c}${D-e}":  "ce",
		`A="${NONE:-b c}${HOME:-d}"`: "b c/home/me",
	} {
		got, err := Parse(text, environment)
		if err != nil || got["A"] != want {
			t.Errorf("%q: got %q, %v, want %q", text, got["A"], err, want)
		}
	}
}

// An error gives the line number at which the variable starts. It omits the value, which may
// be a secret.
func TestParseRejectsInvalidInput(t *testing.T) {
	for _, text := range []string{
		"A=1\n\nB",
		"A='x\ny'\nsecret key=x",
		"URL: http://secret?a=b",
		"1A=x",
		"export A=1 B=secret",
		"B=1\nA='secret\nC=2",
		`A='C:\secret\'`,
		`A="secret"s`,
		"A=secret$$",
		"A=${SECRET}",
		"A=${",
		"A=${HOME:?secret}",
		"A=${NONE:-${HOME}}",
		"A=secret\x00",
		"A='secret\n\x00'",
	} {
		_, err := Parse(text, environment)
		golden.Error(t, err, text)
		if err != nil && strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: the error exposes a value: %v", text, err)
		}
	}
}

func TestParseRecognizesSAMVariableFile(t *testing.T) {
	for _, text := range []string{
		`{"Parameters": {"TOKEN": "secret=="}}`,
		"\n  {\n  \"Report\": {\"TOKEN\": \"secret\"},\n}\n",
	} {
		if _, err := Parse(text, environment); !errors.Is(err, errJSON) {
			t.Errorf("%q: got %v, want %v", text, err, errJSON)
		}
	}
}

// Any value can be quoted and parsed back, regardless of the surrounding lines.
func TestParseRoundTrip(t *testing.T) {
	quote := map[string]func(string) string{
		"double": func(s string) string {
			return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, `$`, `\$`, "\r", `\r`).Replace(s) + `"`
		},
		"single": func(s string) string { return "'" + strings.ReplaceAll(s, "'", `\'`) + "'" },
	}
	text := rapid.StringOf(rapid.OneOf(rapid.SampledFrom([]rune("\"'\\$#= \n\t{}An")), rapid.Rune().Filter(func(r rune) bool { return r != 0 && r != '\r' })))
	seed.Check(t, func(t *rapid.T) {
		want := rapid.MapOfN(rapid.StringMatching(`[A-Z_][A-Z0-9_]*`), text, 1, 5).Draw(t, "variables")
		style := rapid.SampledFrom([]string{"double", "single"}).Draw(t, "quotes")
		end := rapid.SampledFrom([]string{"\n", "\n\n# it's a \"comment\n", " # comment\n"}).Draw(t, "end")
		var file strings.Builder
		for name, value := range want {
			if style == "single" && strings.Contains(value, `\`) {
				value = strings.ReplaceAll(value, `\`, "/") // single quotes cannot express a backslash before a quote
				want[name] = value
			}
			file.WriteString(name + "=" + quote[style](value) + end)
		}
		got, err := Parse(file.String(), environment)
		if err != nil || !maps.Equal(got, want) {
			t.Fatalf("%q: got %q, %v\nwant %q", file.String(), got, err, want)
		}
	})
}

// Each line repeats the previous value. Parse must accept the file exactly if the total fits.
func TestParseLimitsExpansion(t *testing.T) {
	seed.Check(t, func(t *rapid.T) {
		reference := rapid.SampledFrom([]string{"$A", "${A}", "${A:-x}"}).Draw(t, "reference")
		quote := rapid.SampledFrom([]string{"", `"`}).Draw(t, "quote")
		file, size, total := "A=secret\n", len("secret"), 0
		for _, copies := range rapid.SliceOfN(rapid.IntRange(1, 100), 1, 8).Draw(t, "copies") {
			file += "A=" + quote + strings.Repeat(reference, copies) + quote + "\n"
			size = min(size*copies, 2*maxExpanded)
			total += size
		}
		got, err := Parse(file, environment)
		switch {
		case total <= maxExpanded && (err != nil || len(got["A"]) != size):
			t.Fatalf("got %d bytes, %v, want %d", len(got["A"]), err, size)
		case total > maxExpanded && (err == nil || !strings.Contains(err.Error(), "1 MiB") || strings.Contains(err.Error(), "secret")):
			t.Fatalf("%d bytes: got %v", total, err)
		}
	})
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"A=b\nB=\"$A\\n\" # c\n", "export A='x\ny'", "A=${", "A=\"\\", "=\n\x00", "A=x\n" + strings.Repeat("A=$A$A\n", 64)} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		all, err := Parse(text, environment)
		if err != nil {
			return
		}
		for name, value := range all {
			if name == "" || strings.ContainsRune(value, 0) {
				t.Errorf("%q: got %q=%q", text, name, value)
			}
		}
	})
}
