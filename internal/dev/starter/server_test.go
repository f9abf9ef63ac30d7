//go:build starter

package starter

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/solotick/solotick/internal/base/shell"
)

// tlsServer is a PostgreSQL server whose port requires TLS and a password. The test uses its Unix socket.
type tlsServer struct {
	*user        // a session in the server's directory, whose PG variables select that socket
	port  string // on loopback
}

// pooledRole is the role that the role's script creates for a server's second database.
const pooledRole = "jobs_staging"

const accessRules = `local all postgres,admin trust
hostssl all jobs,` + pooledRole + ` 127.0.0.1/32 scram-sha-256
`

// startTLSServer starts a server with the role admin. As on RDS, that role is not a superuser.
func (u *user) startTLSServer() *tlsServer {
	u.Helper()
	dir, err := os.MkdirTemp("/tmp", "solotick-tls") // a socket's path must be short
	u.must(err)
	u.Cleanup(func() { u.must(os.RemoveAll(dir)) })

	port := u.freePort()
	env := slices.DeleteFunc(slices.Clone(u.env), func(variable string) bool { return strings.HasPrefix(variable, "PG") })
	env = append(env, "PGDATA="+dir+"/data", "PGHOST="+dir, "PGPORT="+port, "PGUSER=postgres")
	s := &tlsServer{user: &user{T: u.T, dir: dir, env: env}, port: port}
	bin := strings.TrimSpace(s.sh("pg_config --bindir"))

	s.sh(shell.Line(bin+"/initdb", "--username=postgres", "--auth=trust", "--locale=C", "--no-sync") + " >/dev/null")
	s.save("data/pg_hba.conf", accessRules)
	s.createCertificate()

	s.start(filepath.Join(bin, "postgres"), "-h", "127.0.0.1", "-k", dir, "-c", "ssl=on", "-c", "fsync=off")
	s.await("pg_isready")
	s.query("CREATE ROLE admin LOGIN CREATEROLE")
	return s
}

// Round robin moves a client to another server connection after each transaction.
const poolerSettings = `[databases]
%s = host=127.0.0.1 port=%s dbname=%s
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %s
unix_socket_dir =
pool_mode = transaction
server_round_robin = 1
auth_type = scram-sha-256
auth_file = users
client_tls_sslmode = require
client_tls_cert_file = data/server.crt
client_tls_key_file = data/server.key
server_tls_sslmode = require
`

// startPooler starts PgBouncer for pooledRole. The resulting URL has a name that only the pooler knows.
func (s *tlsServer) startPooler(database, password string) (url string) {
	s.Helper()
	const alias = "through_pooler"
	port := s.freePort()
	s.save("users", `"`+pooledRole+`" "`+password+`"`+"\n")
	s.save("pgbouncer.ini", fmt.Sprintf(poolerSettings, alias, s.port, database, port))

	program := s.sh("PATH=$PATH:/usr/sbin; command -v pgbouncer || { echo 'install PgBouncer' >&2; exit 1; }")
	s.start(strings.TrimSpace(program), "--quiet", "pgbouncer.ini")
	s.awaitCertificate(port)
	return "postgres://127.0.0.1:" + port + "/" + alias
}

func (u *user) freePort() string {
	u.Helper()
	listener, err := new(net.ListenConfig).Listen(u.Context(), "tcp", "127.0.0.1:0")
	u.must(err)
	u.must(listener.Close())

	_, port, _ := strings.Cut(listener.Addr().String(), ":")
	return port
}

// start runs a server until the test ends. It stays in the test's process group, so that an interrupt stops it too.
func (s *tlsServer) start(program string, args ...string) {
	s.Helper()
	server := exec.CommandContext(s.Context(), program, args...)
	server.Dir = s.dir
	server.Env = s.env
	server.Stderr = s.Output()
	server.Cancel = func() error { return server.Process.Signal(os.Interrupt) }
	s.must(server.Start())
	s.Cleanup(func() { _ = server.Wait() }) // it reports the cancellation
}

// await repeats a shell line until it succeeds.
func (s *tlsServer) await(line string) {
	s.Helper()
	s.sh("until " + line + " >/dev/null 2>&1; do test $SECONDS -lt 120; sleep 0.1; done")
}

func (s *tlsServer) createCertificate() {
	s.Helper()
	s.sh("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$RANDOM -addext subjectAltName=IP:127.0.0.1" +
		" -keyout data/server.key -out data/server.crt")
}

func (s *tlsServer) certificate() string { return s.read("data/server.crt") }

func (s *tlsServer) awaitCertificate(port string) {
	s.Helper()
	s.await("openssl s_client -starttls postgres -connect 127.0.0.1:" + port + " -CAfile data/server.crt -verify_return_error </dev/null")
}

// replaceCertificate makes the server present a certificate that the job does not trust.
func (s *tlsServer) replaceCertificate() {
	s.Helper()
	s.createCertificate()
	s.query("SELECT pg_reload_conf()")
	s.awaitCertificate(s.port)
}

// query runs statements in the database that the session's PG variables select.
func (u *user) query(statements string) string {
	u.Helper()
	return strings.TrimSpace(u.sh(shell.Line("psql", "-XqAtc", statements)))
}

func (u *user) wantRows(query, want string) {
	u.Helper()
	if got := u.query(query); got != want {
		u.Errorf("%s gives %s, want %s", query, got, want)
	}
}

// createDatabase returns the administrator's session in a project, for a database with that project's tables.
func (s *tlsServer) createDatabase(project *user, name, schema string) *user {
	s.Helper()
	s.query("CREATE DATABASE " + name + " OWNER admin")

	admin := &user{T: s.T, dir: project.dir, env: append(slices.Clip(s.env), "PGUSER=admin", "PGDATABASE="+name)}
	admin.query("CREATE SCHEMA IF NOT EXISTS " + schema + "; SET search_path = " + schema + ";" + project.sh("cat "+schemaDir+"/*.sql"))
	return admin
}
