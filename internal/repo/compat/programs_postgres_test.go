//go:build compat

package compat

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/module"
)

// generateWithPostgres returns the release's project shop, with a job of each kind, as in its PostgreSQL guide.
func generateWithPostgres(t *testing.T, release tree) tree {
	t.Helper()
	p := newProject(t, "shop")
	p.Kind = "cleanup"
	p.Clients = []module.Version{{Path: "github.com/jackc/pgx/v5", Version: "v5.13.0"}}

	files := p.create(t, release)
	maps.Copy(files, p.render(t, release, map[string]string{
		"internal/jobdb/jobdb.go": "jobdb.go", "internal/jobdb/authorities.txt": "authorities.txt",
		"internal/jobdb/pool.go": "pool.go", "internal/jobdb/role.sql": "role.sql",
		"jobs/with_database.go": "with_database.go", "infra/database.go": "database.go", "solotick.flags": "solotick.flags",
	}))

	for _, job := range []struct{ name, variable, kind string }{{"shop", "Shop", "cleanup"}, {"remind", "Remind", "due"}, {"report", "Report", "daily"}} {
		p.Name = job.name
		p.Variable = job.variable
		p.Kind = job.kind
		p.Sends = job.kind != "cleanup"
		dir := "functions/" + job.name
		maps.Copy(files, p.render(t, release, map[string]string{
			"jobs/" + job.name + ".go": "settings.go", dir + "/main.go": "postgres_main.go", dir + "/main_test.go": job.kind + "_test.go",
		}))
		p.First = false

		sample := release.under("internal/dev/starter/kinds/" + job.kind)
		files[dir+"/work.go"] = strings.Replace(sample["work.go"], "package "+job.kind, "package main", 1)
		files[dir+"/grants.sql"] = sample["grants.sql"]
		files["localdb/schema/sample_"+job.kind+".sql"] = sample["schema.sql"]
		files["localdb/seed/sample_"+job.kind+".sql"] = sample["seed.sql"]
		files["dist/"+job.name+"/bootstrap"] = script
	}

	files.edit(t, "infra/database.go", `URL: ""`, `URL: "postgres://db.example.com/shop"`)
	files.edit(t, "infra/database.go", `Secret: ""`, `Secret: "`+databaseSecret+`"`)
	files.edit(t, "infra/main.go", `Account: "", Region: ""`, `Account: "000000000000", Region: "us-east-1"`)
	const endOfStages = "}\n\n// readers"
	files.edit(t, "infra/main.go", endOfStages, release.block(t, "docs/deploy.md", "<!-- edit: second environment -->")+endOfStages)
	files.edit(t, "infra/main.go", `VpcID:  "vpc-22222222", SecurityGroupID: "sg-22222222",`, "") // its lookup needs an account
	return files
}

const databaseSecret = "arn:aws:secretsmanager:us-east-1:000000000000:secret:db-AbCdEf"

// The project has a .env, and keeps working after the changelog's steps for that file. It also accepts a new job.
func TestReleasedPostgresProjectWorks(t *testing.T) {
	t.Parallel()
	release := upgradedRelease(t)
	files := generateWithPostgres(t, release)
	files[".env"] = "SMTP_HOST=localhost\nDRY_RUN=true\n"
	files["dist/again/bootstrap"] = script
	dir := files.write(t)
	cli := build(t)

	printed := string(output(t, dir, cli, "new", "again", "--postgres", "due"))
	if strings.Contains(printed, "infra/") {
		t.Errorf("the new job needs an edit of the app:\n%s", printed)
	}
	for name, text := range files {
		if string(readFile(t, dir, name)) != text {
			t.Errorf("solotick new changed %s", name)
		}
	}

	output(t, dir, "go", "mod", "tidy")
	declareVariables(t, cli, dir, files)
	goCommand(t, dir, "test", "-vet=off", "-timeout=0", "-ldflags=-s -w", "./...")
	checkLocalRuns(t, cli, dir, release.block(t, "docs/recipes.md", "<!-- commands: three missed nights -->"))
	checkDatabaseAccess(t, synthesize(t, dir, "infra/cdk.json", "shop", "letters-staging"))
}

// declareVariables follows the changelog's section "Variables", without which a local run must fail and name them.
func declareVariables(t *testing.T, cli, dir string, files tree) {
	t.Helper()
	const localLine = "SOLOTICK_LOCAL_VARIABLES="
	cmd := exec.CommandContext(t.Context(), "env", append(localEnv(t), cli, "invoke", "remind")...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	for _, want := range []string{"SMTP_HOST", "DRY_RUN", localLine} {
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("got %v, want a failure that names %s:\n%s", err, want, out)
		}
	}

	const environment = `Environment: map[string]string{"SMTP_HOST": "smtp.example.com"}`
	files[".env"] += localLine + "DRY_RUN\n"
	files.edit(t, "jobs/remind.go", `Name: "remind",`, `Name: "remind", Variables: "SMTP_HOST",`)
	files.edit(t, "infra/main.go", "Environment: map[string]string{}", environment)
	files.edit(t, "infra/main.go", `Stack: "letters-staging",`, `Stack: "letters-staging", `+environment+",")
	for _, name := range []string{".env", "jobs/remind.go", "infra/main.go"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(files[name]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// checkLocalRuns extends the recipe's session with the other jobs, and checks their messages and rows.
func checkLocalRuns(t *testing.T, cli, dir, recipe string) {
	t.Helper()
	session := strings.TrimSuffix(recipe, "'\n") + `
		solotick run remind --tick now
		solotick run again --tick now
		solotick run shop --tick now
		psql -Atc "SELECT (SELECT count(sent_at) FROM sample_messages), count(*) BETWEEN 1 AND 100 FROM sample_sessions"' 2>&1`

	path := filepath.Dir(cli) + string(os.PathListSeparator) + os.Getenv("PATH")
	out := string(output(t, dir, "env", append(localEnv(t), "PATH="+path, "sh", "-c", session)...))
	if !strings.Contains(out, "\n3|t\n") {
		t.Errorf("want 3 sent messages, and only live sessions:\n%s", out)
	}

	_, logs, _ := strings.Cut(out, "Job logs are in ")
	logs, _, _ = strings.Cut(logs, "\n")
	if !filepath.IsAbs(logs) {
		logs = filepath.Join(dir, logs)
	}

	var days []string
	for _, key := range regexp.MustCompile(`"key":"report/2026-06-(\d+)"`).FindAllSubmatch(readFile(t, logs, "report.log"), -1) {
		days = append(days, string(key[1]))
	}
	if want := []string{"01", "02", "03", "04", "05"}; !slices.Equal(days, want) {
		t.Errorf("the job reported the days %v of June, want %v", days, want)
	}
}

// checkDatabaseAccess verifies that the old jobs and the new job get the database and may read its secret.
func checkDatabaseAccess(t *testing.T, assembly string) {
	t.Helper()
	type resource struct {
		Type       string
		Properties any
	}
	resources := decode[struct{ Resources map[string]resource }](t, readFile(t, assembly, "shop.template.json")).Resources

	for _, job := range []string{"shop", "remind", "report", "again"} {
		var kinds []string
		for id, r := range resources {
			if strings.HasPrefix(id, job) && strings.Contains(show(r.Properties), databaseSecret) {
				kinds = append(kinds, r.Type)
			}
		}

		slices.Sort(kinds)
		if want := []string{"AWS::IAM::Policy", "AWS::Lambda::Function"}; !slices.Equal(kinds, want) {
			t.Errorf("%s: the resources %v name the database's secret, want %v", job, kinds, want)
		}
	}
}
