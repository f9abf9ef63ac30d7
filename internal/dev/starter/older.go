package starter

import (
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"

	"github.com/solotick/solotick/internal/base/version"
)

// This file lets a new job run in a module that an earlier release has generated.

const upgradeGuide = "https://github.com/solotick/solotick/blob/main/docs/upgrading.md"

var sampleTable = regexp.MustCompile(`\bsample_(users|sessions|messages|orders)\b`)

// withSuffix renames the sample tables in a text.
func (d data) withSuffix(text string) string {
	return sampleTable.ReplaceAllString(text, "${0}"+d.SampleSuffix)
}

// sampleSuffix returns a suffix, such as _2, if the module already has another version of the kind's sample table.
// That version can lack a column that the new job needs, and the module's other jobs may depend on it.
func (e existing) sampleSuffix(d data) (string, error) {
	schema, err := samples.ReadFile("kinds/" + d.Kind + "/schema.sql")
	if err != nil {
		return "", err
	}

	for n := 2; ; n++ {
		file := d.sampleFile(schemaDir)
		if !e.has(file) || e.hasLines(file, strings.TrimSpace(d.withSuffix(string(schema)))) {
			return d.SampleSuffix, nil
		}
		d.SampleSuffix = "_" + strconv.Itoa(n)
	}
}

// libraryNotes warns if the module's solotick may lack what the new job uses.
func libraryNotes(mod []byte, source Source) []string {
	file, err := modfile.Parse("go.mod", mod, nil)
	if err != nil { // go mod tidy reports an invalid file
		return nil
	}
	const remedy = ". If the new job does not compile, upgrade the module: " + upgradeGuide

	for _, r := range file.Replace {
		if r.Old.Path != version.Module {
			continue
		}
		if source.Checkout == "" || r.New.Path == source.Checkout {
			return nil
		}
		return []string{"go.mod takes solotick from " + r.New.Path + ", but this command is from " + source.Checkout + remedy}
	}

	for _, r := range file.Require {
		if r.Mod.Path == version.Module && semver.Compare(r.Mod.Version, source.Release) < 0 {
			return []string{"go.mod requires solotick " + r.Mod.Version + ", but this command is " + source.Release + remedy}
		}
	}
	return nil
}
