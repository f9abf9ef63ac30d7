//go:build postgres

package tempdb

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

const (
	schema = "CREATE TABLE sessions (id serial PRIMARY KEY); CREATE TABLE visits ();\n"
	seed   = "INSERT INTO sessions SELECT FROM generate_series(1, 5);\n"
)

// newProject returns a project whose .env names a server.
func newProject(t *testing.T, s server) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"solotick.flags":          "--sql-seed seed\n--sql-seed missing/*.sql\n--sql migrations # goose\n",
		"migrations/1_tables.sql": "-- +goose Up\n" + schema + "-- +goose Down\nDROP TABLE sessions;\n",
		"seed/sessions.sql":       seed,
		"extra.sql":               "ALTER SEQUENCE sessions_id_seq RESTART 11;",
		"invalid.sql":             "SELECT 1;\nSELECT nothing;",
		"functions/purge/main.go": "",
		"other.env":               "OTHER=" + strings.TrimPrefix(s.url("postgres"), "postgres://"),
		"url.env":                 "OTHER=" + s.url("postgres"),
		"own/1_tables.tmpl":       schema + "ALTER SEQUENCE sessions_id_seq RESTART 21;",
		".env": "PGHOST=127.0.0.1\nPGHOSTADDR=127.0.0.1\nPGPORT=" + s.port + "\nPGUSER=postgres\nPGDATABASE=postgres\nPGSSLMODE=disable\n" +
			`PGPASSWORD="` + password + "\"\nDATABASE_URL=" + s.url("postgres") + "\nSOLOTICK_SEND=true\n",
	} {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// terminal runs commands in a project, whose job is prebuilt.
type terminal struct {
	server
	dir string
}

// run runs a shell command with the team's server in SOLOTICK_SQL_SERVER. It checks the exit code, the output, and
// that the team's database has only the given number of new visits.
func (term terminal) run(t *testing.T, command string, code int, want string, visits int) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
	cmd.Dir = term.dir
	cmd.Env = append(cmd.Environ(), "PATH="+term.dir+":"+os.Getenv("PATH"), "XDG_CACHE_HOME="+term.dir+"/cache", "SOLOTICK_SEND=true",
		"SOLOTICK_SQL_SERVER="+term.url("postgres"), "TEAM="+term.url("postgres"), "PGHOSTADDR=127.0.0.1", "PGPORT="+term.port)
	out, _ := cmd.CombinedOutput()

	if got := cmd.ProcessState.ExitCode(); got != code || !regexp.MustCompile("(?s)"+want).Match(out) {
		t.Errorf("%s: got code %d, want %d and %s:\n%s", command, got, code, want, out)
	}
	if strings.Contains(string(out), secret) {
		t.Errorf("%s printed the password:\n%s", command, out)
	}
	if asked := strings.Contains(command, "--env SOLOTICK_SEND"); strings.Contains(string(out), "really sent") != asked {
		t.Errorf("%s: want a message only with the flag:\n%s", command, out)
	}

	if got := count(t, term.db, "visits"); got != visits {
		t.Errorf("%s wrote %d rows to the team's database, want %d", command, got, visits)
	}
	execute(t, term.db, "DELETE FROM visits")
	term.wantUnchanged(t)
	return string(out)
}

const (
	invoke = "solotick invoke purge "
	up     = "solotick up --off all --listen 127.0.0.1:0 "
)

func TestPostgresCommands(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	term := terminal{s, newProject(t, s)}
	output(t, exec.CommandContext(t.Context(), "go", "build", "-C", "../..", "-ldflags=-w", "-o", term.dir+"/solotick", "./cmd/solotick"))
	output(t, exec.CommandContext(t.Context(), "go", "build", "-ldflags=-w", "-o", term.dir+"/dist/local/purge/bootstrap", "./testdata/job"))

	t.Run("use temporary database", func(t *testing.T) { useTemporaryDatabase(t, term) })
	t.Run("other databases refuse", func(t *testing.T) { otherDatabasesRefuse(t, term) })
	t.Run("printed rehearsal works", func(t *testing.T) { printedRehearsalWorks(t, term) })
	t.Run("rehearsal needs test values", func(t *testing.T) { rehearsalNeedsTestValues(t, term) })
}

func useTemporaryDatabase(t *testing.T, term terminal) {
	t.Helper()
	const (
		ownServer = "SOLOTICK_SQL_SERVER= PGSERVICE=missing " // that service would make psql fail
		inspect   = `-- sh -ec 'solotick run purge --tick now; psql -Atc "SELECT id, '\''${SOLOTICK_SEND-unset}'\'', current_setting('\''work_mem'\'') FROM sessions"'`
		migrator  = `--sql '' --sql own --sql-command 'psql "$DATABASE_URL" -f own/1_tables.tmpl' --sql-seed seed `
	)
	as := func(url string) string { return "SOLOTICK_SQL_SERVER='" + url + "' " }

	term.run(t, ownServer+invoke+"--sql extra.sql", 0, `temporary database: DATABASE_URL, PGDATABASE, PGHOST, PGHOSTADDR, .*deleted 14 from solotick_tmp_.*would send`, 0)
	term.run(t, ownServer+up+migrator+inspect, 0, `run: psql .*solotick_tmp_.*25\|unset`, 0)
	term.run(t, "PGOPTIONS='-c work_mem=9MB' "+up+inspect, 0, `run: psql 'postgres://postgres@127.0.0.1:\d+/solotick_tmp_.*5\|unset\|9MB`, 0)
	term.run(t, as(term.url("developer"))+invoke+"--env SOLOTICK_SEND=true", 0, `deleted 4 from solotick_tmp_`, 0)
	term.run(t, invoke+migrator+"--from 2030-01-01T00:00Z --to 2030-01-01T00:00Z", 0, `clock is real.*deleted 24 from solotick_tmp_`, 0)

	term.run(t, invoke+"--sql-seed invalid.sql", 2, `invalid.sql, .* line 2: ERROR`, 0)
	term.run(t, "solotick invoke other", 2, `other`, 0)
	term.run(t, as(term.url("stranger"))+invoke, 2, `SOLOTICK_SQL_SERVER.*authentication failed`, 0)
	term.run(t, as(server{port: freePort(t)}.url("postgres"))+invoke, 2, `SOLOTICK_SQL_SERVER: start it.*refused`, 0)
}

func otherDatabasesRefuse(t *testing.T, term terminal) {
	t.Helper()
	const (
		visit   = `psql "$TEAM" -c "INSERT INTO visits DEFAULT VALUES"`
		reason  = `use only their temporary database: connect to DATABASE_URL`
		plainly = `solotick stopped a connection.*invalid value for parameter`
	)

	term.run(t, invoke+"--env-file other.env", 1, plainly+".*"+reason, 0)
	term.run(t, up+"-- sh -c '"+visit+"'", 2, reason, 0)
	term.run(t, up+"--with '"+visit+"' -- sleep 300", 2, reason, 0)
	term.run(t, invoke+`--sql-command 'echo $PGDATABASE; `+visit+"'", 2, `tried to connect to another database.*`+reason, 0)
	term.run(t, invoke+"--env-file url.env --with 'sleep 300'", 0, `Redirecting .*OTHER.*deleted 4`, 0)

	// The run that reads the settings visits too.
	term.run(t, invoke+"--env-file other.env --env PGOPTIONS=", 0, `can reach any .*PGOPTIONS`, 2)
	term.run(t, invoke+`--env OTHER="$TEAM"`, 0, `can reach any .*OTHER`, 2)
}

func printedRehearsalWorks(t *testing.T, term terminal) {
	t.Helper()
	out := term.run(t, invoke+`--env DATABASE_URL="$TEAM"`, 2, `cannot be used together`, 0)
	printed := regexp.MustCompile(`pg_dump .*`).FindString(out)
	if manual, err := os.ReadFile("../../docs/local.md"); err != nil || !strings.Contains(string(manual), strings.Replace(printed, "purge", "JOB", 1)) {
		t.Errorf("the manual lacks %s: %v", printed, err)
	}
	term.run(t, "PGPASSWORD=wrong "+printed, 2, `/dev/stdin has no SQL`, 0) // without a password, pg_dump would prompt

	rehearsal := strings.Replace(printed, " URL ", ` "$TEAM" `, 1)
	searchPath := strings.Replace(regexp.MustCompile(`--env 'PGOPTIONS.*'`).FindString(out), "SCHEMA", "app", 1)

	term.run(t, rehearsal, 0, `deleted 44 from solotick_tmp_.*would send`, 0)
	term.run(t, rehearsal+" "+searchPath, 0, `deleted 74 from solotick_tmp_`, 0)
}

// rehearsalNeedsTestValues changes the project's .env and flags, so it must run last.
func rehearsalNeedsTestValues(t *testing.T, term terminal) {
	t.Helper()
	const dump = `pg_dump --no-owner --no-privileges "$TEAM" `
	term.run(t, `printf 'MAILER=log\nPRIVATE=yes\nPGOPTIONS=-c work_mem=7MB\n' >>.env; `+invoke, 2, `Settings: MAILER, PGOPTIONS, PRIVATE\n`, 0)
	term.run(t, "echo SOLOTICK_LOCAL_VARIABLES=MAILER >>.env; "+up+`-- sh -c 'echo "$PRIVATE $(psql -Atc "SHOW work_mem")"'`, 0, `yes 7MB`, 0)

	term.run(t, dump+">rows.sql; "+invoke+"--sql '' --sql rows.sql", 2, `real services: MAILER\n`, 0)
	term.run(t, invoke+"--sql '' --sql rows.sql --env MAILER=log", 0, `Withholding 2 .*purge does not declare: PRIVATE, PGOPTIONS.*deleted 44`, 0)

	// Neither a schema nor the project's usual rows are a rehearsal.
	term.run(t, dump+"--schema-only | "+invoke+"--sql '' --sql /dev/stdin --sql-seed seed", 0, `deleted 4 `, 0)
	term.run(t, "echo --sql rows.sql >solotick.flags; "+invoke+"--sql extra.sql", 0, `deleted 44`, 0)
}

func TestPostgresKitGivesEachCaseOnlyTheSchema(t *testing.T) {
	s := startServer(t)

	for name, c := range map[string]struct {
		server   string
		patterns []string
		flags    string
		firstID  string
	}{
		"own server": {firstID: "1"},
		"superuser":  {server: s.url("postgres"), firstID: "1"},
		"migrator":   {server: s.url("developer"), flags: `--sql-command psql "$DATABASE_URL" -f own/1_tables.tmpl` + "\n--sql own", firstID: "21"},
		"other role": {server: s.url("developer"), patterns: []string{"../../migrations", "../../extra.sql"}, firstID: "11"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(filepath.Join(newProject(t, s), "functions", "purge"))
			if c.flags != "" {
				if err := os.WriteFile("../../solotick.flags", []byte(c.flags), 0o600); err != nil {
					t.Fatal(err)
				}
			}

			t.Setenv("SOLOTICK_SQL_SERVER", c.server)
			newDatabase := singletontest.Postgres(t, c.patterns...)
			for range 3 {
				synctest.Test(t, func(t *testing.T) {
					db := connect(t, newDatabase(t))
					if n := count(t, db, "sessions"); n != 0 {
						t.Errorf("the new database has %d rows", n)
					}
					execute(t, db, seed+"CREATE TABLE solotick_progress ()")
					if count(t, db, "sessions WHERE starts_with(current_database(), 'solotick_tmp_') AND id = "+c.firstID) != 1 {
						t.Errorf("no temporary database has the session %s", c.firstID)
					}
				})
			}

			if processes := output(t, exec.CommandContext(t.Context(), "ps", "-A", "-ww", "-o", "args")); regexp.MustCompile(`psql .*` + secret).MatchString(processes) {
				t.Error("the password is in the arguments of psql")
			}
		})
		s.wantUnchanged(t)
	}
}
