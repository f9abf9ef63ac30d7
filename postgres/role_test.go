//go:build postgres

package postgres

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// This file runs the commands at the top of the generated role.sql.

// managed is a team's part of the server. As on RDS or Supabase, its administrator is not a superuser.
type managed struct {
	t *testing.T

	// Roles belong to the whole server, so each test has its own. SQL in this file calls them jobs, admin and app.
	jobs, admin, app string
}

func newManaged(t *testing.T) managed {
	t.Helper()
	m := managed{t: t, jobs: uniqueName("jobs_"), admin: uniqueName("admin_"), app: uniqueName("app_")}
	newSchema(t, m.sql("CREATE ROLE admin LOGIN CREATEROLE IN ROLE pg_read_all_data; CREATE ROLE app"))
	return m
}

var roleName = regexp.MustCompile(`\b(jobs|admin|app)\b`)

func (m managed) sql(text string) string {
	return roleName.ReplaceAllStringFunc(text, strings.NewReplacer("jobs", m.jobs, "admin", m.admin, "app", m.app).Replace)
}

// database returns a database of the administrator, whose name is not temporary.
func (m managed) database(setup string) *place {
	m.t.Helper()
	name := uniqueName("shop_")
	newSchema(m.t, "").exec(m.sql("CREATE DATABASE " + name + " OWNER admin"))
	return newPlace(m.t, func() (string, error) { return name, nil }, "", m.sql(setup))
}

// These texts distinguish the commands for a first and a second stage.
const (
	firstStage  = "| psql"
	secondStage = "| sed"
)

// install runs one of the script's commands as the administrator, and returns its output as the error.
func (m managed) install(p *place, command, grants string) error {
	m.t.Helper()
	script, err := os.ReadFile("../internal/dev/starter/template/role.sql.tmpl")
	wantError(m.t, err, "")

	dir := m.t.TempDir()
	for name, text := range map[string]string{"internal/jobdb/role.sql": string(script), "functions/shop/grants.sql": grants} {
		path := filepath.Join(dir, name)
		wantError(m.t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(m.sql(text)), 0o600)), "")
	}

	line := regexp.MustCompile(`cat [^|\n]*` + regexp.QuoteMeta(command) + `.*`).FindString(m.sql(string(script)))
	if line == "" {
		m.t.Fatalf("the script has no command with %q", command)
	}
	cmd := exec.CommandContext(m.t.Context(), "sh", "-c", strings.Replace(line, "psql URL", shell.Line("psql", "-X", p.url+" user="+m.admin), 1))
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

func (m managed) wantAccess(p *place, role, table string, want bool) {
	m.t.Helper()
	p.want(fmt.Sprintf("SELECT has_table_privilege('%s', '%s', 'SELECT')", role, table), fmt.Sprint(want))
}

func TestPostgresRoleScriptKeepsStagesApart(t *testing.T) {
	t.Parallel()
	const table, grant = "SET ROLE admin; CREATE TABLE jobs (); RESET ROLE", "GRANT SELECT ON jobs TO jobs;" // a table can have the role's name
	m := newManaged(t)
	production, staging := m.database(table), m.database(table)

	// A test on a shared server leaves grants in a temporary database.
	wantError(t, m.install(newDatabase(t, m.sql("GRANT CREATE ON SCHEMA public TO admin;"+table)), firstStage, grant), "")
	wantError(t, m.install(production, firstStage, grant), "")
	wantError(t, m.install(newDatabase(t, m.sql("GRANT CREATE ON SCHEMA public TO admin;"+table)), firstStage, grant), "")

	wantError(t, m.install(staging, firstStage, grant), production.name)
	for range 2 {
		wantError(t, m.install(staging, secondStage, grant), "")
	}
	m.wantAccess(production, m.jobs, m.jobs, true)
	m.wantAccess(staging, m.jobs+"_staging", m.jobs, true)
	m.wantAccess(production, m.jobs+"_staging", m.jobs, false)
	m.wantAccess(staging, m.jobs, m.jobs, false)

	// A restored copy of production has its grants.
	m.database(table + ";" + grant)
	wantError(t, m.install(production, firstStage, grant), "")
}

func TestPostgresRoleScriptFailsIfGrantHadNoEffect(t *testing.T) {
	t.Parallel()
	const objects = `CREATE SCHEMA billing AUTHORIZATION app; GRANT CREATE ON SCHEMA public TO app, admin;
		SET ROLE app; CREATE TABLE orders (id serial); CREATE FUNCTION total() RETURNS int LANGUAGE sql AS 'SELECT 1'; RESET ROLE;`
	const onTable = "GRANT SELECT ON orders TO jobs;"

	for name, c := range map[string]struct{ setup, grant, want string }{
		"table":        {"", onTable, "orders"},
		"sequence":     {"", "GRANT USAGE ON SEQUENCE orders_id_seq TO jobs;", "orders_id_seq"},
		"schema":       {"", "GRANT USAGE ON SCHEMA billing TO jobs;", "billing"},
		"function":     {"", "GRANT EXECUTE ON FUNCTION total TO jobs;", "total()"},
		"grant option": {"GRANT SELECT ON orders TO admin WITH GRANT OPTION", onTable, ""},
		"own table":    {"ALTER TABLE orders OWNER TO admin", onTable, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newManaged(t)
			p := newDatabase(t, m.sql(objects+c.setup))

			err := m.install(p, firstStage, c.grant)
			wantError(t, err, c.want)
			if err != nil {
				p.want("SELECT to_regrole('"+m.jobs+"') IS NULL", "true")
				p.exec(regexp.MustCompile(`GRANT \w+ TO \w+`).FindString(err.Error()))
				wantError(t, m.install(p, firstStage, c.grant), "")
			}
			m.wantAccess(p, m.jobs, "orders", c.grant == onTable)
		})
	}
}

// supabase gives the API's roles each new table, and protects it as the option "Enable automatic RLS" does.
const supabase = `DO $$ BEGIN CREATE ROLE anon; CREATE ROLE authenticated; EXCEPTION WHEN duplicate_object THEN END $$;
	GRANT CREATE ON SCHEMA public TO admin;
	ALTER DEFAULT PRIVILEGES FOR ROLE admin GRANT ALL ON TABLES TO anon, authenticated;
	CREATE FUNCTION protect() RETURNS event_trigger LANGUAGE plpgsql AS $$ DECLARE name text; BEGIN
		FOR name IN SELECT object_identity FROM pg_event_trigger_ddl_commands() WHERE object_type = 'table' LOOP
			EXECUTE 'ALTER TABLE ' || name || ' ENABLE ROW LEVEL SECURITY';
		END LOOP;
	END $$;
	CREATE EVENT TRIGGER protect ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION protect();`

func TestPostgresRoleScriptOpensProgressTableOnlyToJobs(t *testing.T) {
	inWorld(t, func(t *testing.T, w *singletontest.World) {
		m := newManaged(t)
		p := newDatabase(t, m.sql(totalTable+"GRANT ALL ON total TO PUBLIC;"+supabase))
		p.usePooler()

		for tick := range 2 {
			wantError(t, m.install(p, firstStage, ""), "")
			m.wantAccess(p, "anon", "solotick_progress", false)
			m.wantAccess(p, "authenticated", "solotick_progress", false)

			job := *p
			job.url += " user=" + m.jobs
			wantError(t, job.deliver(w, tick, addPages(3, nil)).Err, "")

			// The script must also repair a table that exists.
			p.exec("ALTER TABLE solotick_progress ENABLE ROW LEVEL SECURITY; GRANT ALL ON solotick_progress TO anon, authenticated")
		}
		p.want("TABLE total", "6")
	})
}
