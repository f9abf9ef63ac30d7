package project

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/repo/seed"
)

// pathsOf returns the paths of a recipe, whose lines have no indentation.
func pathsOf(recipe string) []string {
	return recipePaths("build-A:\n\t"+strings.ReplaceAll(recipe, "\n", "\n\t")+"\n", "build-A")
}

func TestRecipePaths(t *testing.T) {
	for _, c := range []struct{ recipe, want string }{
		{"go build -o $(ARTIFACTS_DIR)/bootstrap ./cmd/report # not ./old", "cmd/report"},
		{"@cd report; go build -o $(ARTIFACTS_DIR)/bootstrap", "report"},
		{"cd cmd && $(GO) build ./report", "cmd/report cmd"},
		{"cd cmd/report && $(MAKE)", "cmd/report"},
		{"(cd web && npm ci) && go build ./cmd/report", "cmd/report"},
		{"cd web && npm run build && cd .. && go build ./cmd/report", "cmd/report"},
		{"$(MAKE) -C cmd/report", "cmd/report"},
		{"mkdir -p build\ncd cmd/report && $(GOBUILD) -o bootstrap", "cmd/report"},
		{"cd svc && \\\ngo build ./cmd/report", "svc/cmd/report svc"},
		{"go build -C svc ./cmd/report", "svc/cmd/report svc"},
		{"(go build -C cmd/report)", "cmd/report"},
		{"go -C svc build ./cmd/report", "svc/cmd/report svc"},
		{`go build -ldflags "-X main.v=$$(go run ./version)" ./cmd/report`, "cmd/report"},
		{"cd cmd/report || exit 1; go build", "cmd/report"},
		{"pushd cmd/report && go build && popd", "cmd/report"},
		{"{ cd cmd/report >/dev/null; go build; }", "cmd/report"},
		{"make -C cmd/report generate build", "cmd/report"},
		{"docker run builder sh build.sh ./cmd/report", "cmd/report"},
		{`go build -ldflags "-X main.v=$(shell cd $(ROOT) && git describe)" ./cmd/report`, "cmd/report"},
		{`go build $(shell find cmd/report -name "*.go")`, "cmd/report"},
		{"$(GOBUILD) ./cmd/report\ngo build ./cmd/extension", "cmd/report cmd/extension"},
		{"for d in cmd/report; do go build ./$$d; done", "cmd/report $$d"},
		{"cd tools && go run -mod=mod ./gen", ""},
		{"$(GO) run ./cmd/other\n$(GOBUILD) ./cmd/report", "cmd/report"},
		{"cd cmd/other && cp config.json $(ARTIFACTS_DIR)\ngo build $(PACKAGE)", ""},
	} {
		if got := strings.Join(pathsOf(c.recipe), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.recipe, got, c.want)
		}
	}
}

func TestRecipeWithOneShellKeepsDirectory(t *testing.T) {
	got := recipePaths(".ONESHELL:\nbuild-A:\n\tcd cmd/report # the function\n\tgo build\n", "build-A")
	if !slices.Equal(got, []string{"cmd/report"}) {
		t.Errorf("got %q, want cmd/report", got)
	}
}

func TestOtherCommandsDoNotChangeRecipesPackage(t *testing.T) {
	others := []string{
		"$(GO) run ./cmd/other", "go vet ./cmd/other", "cp -r cmd/other $(ARTIFACTS_DIR)", "$(MAKE) -C cmd/other build",
		"(cd web && npm ci)", "cd web && npm run build && cd ..", "cd cmd/other && cp config.json /out && cd -",
		"cd web && npm ci && cd $(CURDIR)", "pushd web && npm ci && popd >/dev/null",
	}
	separators := []string{"\n", " && ", "; ", " && \\\n"}

	random := seed.Rand(t)
	pick := func(from []string) string { return from[random.IntN(len(from))] }

	for range 200 {
		recipe := "go build ./cmd/report"
		for range 1 + random.IntN(3) {
			recipe = pick(others) + pick(separators) + recipe + pick(separators) + pick(others)
		}

		if got := pathsOf(recipe); !slices.Equal(got, []string{"cmd/report"}) {
			t.Fatalf("got %q, want cmd/report from:\n%s", got, recipe)
		}
	}
}

func FuzzRecipePaths(f *testing.F) {
	f.Add(`@(cd "cmd" && go build -C a -o /out ./report); cd $(DIR) # ./old`)
	f.Fuzz(func(t *testing.T, recipe string) {
		for _, path := range pathsOf(recipe) {
			if path == "" || filepath.IsAbs(path) || strings.Contains(path, "#") {
				t.Errorf("got %q, want a relative path outside the comment", path)
			}
		}
	})
}
