package cdk

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-cdk-go/awscdk/v2"

	"github.com/solotick/solotick/internal/base/sqldriver"
)

// checkPostgresJobs verifies that the deployment's database fits its jobs.
func (p *DeploymentProps) checkPostgresJobs() error {
	if !slices.ContainsFunc(p.Jobs, usesPostgres) {
		return errors.New("no job uses the database: set Postgres in the props of each job that does, or remove the database")
	}

	for _, j := range p.Jobs {
		switch {
		case !j.Postgres:
		case p.Postgres == nil:
			return fmt.Errorf("job %q needs a database: set Postgres in the stage or in DeploymentProps", j.Spec.Name)
		case j.Function != nil && p.Postgres.inVpc():
			return fmt.Errorf("job %q sets Function, which keeps its own network: use Entry, or name no VPC and let the database admit that function", j.Spec.Name)
		}
	}
	return nil
}

// checkEndpointSecrets rejects a secret that a job would request from the VPC endpoint of another Region.
func (p *DeploymentProps) checkEndpointSecrets(stack awscdk.Stack) error {
	region := *stack.Region()
	if anyToken.MatchString(region) {
		_, region = shellEnv()
	}
	if !p.Postgres.CreateEndpoints || region == "" {
		return nil
	}

	secrets := map[string]string{"DATABASE_SECRET": p.Postgres.Secret}
	for _, j := range p.Jobs {
		for _, name := range j.Secrets {
			if j.Postgres {
				secrets[name] = p.Secrets[name]
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(secrets)) {
		if other := regionOfSecret(secrets[name]); other != "" && other != region {
			return fmt.Errorf("with CreateEndpoints, the jobs cannot read %s from %s: replicate the secret to %s, and use the replica's ARN", name, other, region)
		}
	}
	return nil
}

// check returns the first problem. It quotes neither the URL nor the Secret.
func (db *Postgres) check() error {
	address, err := parseDatabaseURL(withoutTokens(db.URL))
	if err != nil {
		return err
	}
	if !isSecretARN(db.Secret) {
		return errors.New("set Secret to the secret's complete ARN, which ends with a hyphen and six characters")
	}
	return cmp.Or(db.checkNetwork(), db.checkAuthorities(address))
}

var (
	validURL            = regexp.MustCompile(`^postgres(ql)?://[^@/]+/[^@?]+(\?[^@]*)?$`)
	credentialParameter = regexp.MustCompile(`(?i)(user|password)=`)
)

func parseDatabaseURL(text string) (*url.URL, error) {
	address, err := url.Parse(text)
	if err != nil || !validURL.MatchString(text) || credentialParameter.MatchString(address.RawQuery) {
		return nil, errors.New(`set URL to postgres://HOST:5432/NAME, without a user or a password; a project from "solotick new" has it in infra/database.go`)
	}

	for _, port := range portsOf(text) {
		if number, err := strconv.ParseUint(port, 10, 16); err != nil || number == 0 {
			return nil, errors.New("invalid port in URL: must be between 1 and 65535")
		}
	}

	// pgx takes the name from any of these.
	names := slices.Concat([]string{strings.TrimLeft(address.Path, "/")}, address.Query()["dbname"], address.Query()["database"])
	for _, name := range names {
		if strings.HasPrefix(name, sqldriver.TemporaryPrefix) {
			return nil, fmt.Errorf("invalid database name in URL: must not start with %s, which marks the temporary database of a local run", sqldriver.TemporaryPrefix)
		}
	}
	return address, nil
}

// checkNetwork returns the first problem that needs no lookup of the VPC.
func (db *Postgres) checkNetwork() error {
	vpcs := countSet(db.VpcID != "", db.Vpc != nil)
	groups := countSet(db.SecurityGroupID != "", db.SecurityGroup != nil)
	newSubnet := db.NewSubnetCIDR != ""

	switch {
	case vpcs > 1 || groups > 1:
		return errors.New("set only one of VpcID and Vpc, and only one of SecurityGroupID and SecurityGroup")
	case vpcs != groups:
		return errors.New("set both the VPC and the security group, or neither")
	case vpcs == 0 && (newSubnet || db.CreateEndpoints):
		return errors.New("NewSubnetCIDR and CreateEndpoints need the database's VPC: set the VPC and the security group, or remove those settings")
	case newSubnet && !isSubnetRange(db.NewSubnetCIDR):
		return fmt.Errorf("invalid NewSubnetCIDR %q: must be an IPv4 range between /16 and /28, such as 172.31.255.0/24", db.NewSubnetCIDR)
	case newSubnet && db.CreateEndpoints && db.OmitDynamoDBGateway:
		return errors.New("the subnet of NewSubnetCIDR has its own route table, which needs a gateway for DynamoDB: remove OmitDynamoDBGateway")
	}
	return nil
}

func isSubnetRange(text string) bool {
	prefix, err := netip.ParsePrefix(text)
	if err != nil {
		return anyToken.MatchString(text)
	}
	return prefix.Addr().Is4() && prefix.Bits() >= 16 && prefix.Bits() <= 28
}

// checkAuthorities rejects a server that the jobs are known to be unable to verify.
func (db *Postgres) checkAuthorities(address *url.URL) error {
	file := "the file that the jobs embed, and name it in AuthoritiesFile"
	if db.AuthoritiesFile != "" {
		file = db.AuthoritiesFile
	}
	if cmp.Or(address.Query().Get("sslrootcert"), "system") != "system" {
		return fmt.Errorf("remove sslrootcert from URL, and copy those certificates to %s", file)
	}

	if db.AuthoritiesFile != "" {
		authorities, err := os.ReadFile(db.AuthoritiesFile)
		if err != nil {
			return fmt.Errorf("invalid AuthoritiesFile: must be relative to the directory in which the app runs: %w", err)
		}
		if bytes.Contains(authorities, []byte("END CERTIFICATE")) {
			return nil
		}
	}

	for host := range strings.SplitSeq(strings.ToLower(address.Host), ",") {
		switch {
		case strings.Contains(host, ".rds.") && !strings.Contains(host, ".proxy-"): // a proxy has a public authority
			return fmt.Errorf("the jobs cannot verify an RDS server yet: save RDS's certificate bundle as %s. "+
				"In a generated project, run `go generate ./internal/jobdb`; for GovCloud or China, first change the bundle's address in that package", file)
		case strings.Contains(host, ".supabase."):
			return fmt.Errorf("the jobs cannot verify Supabase yet: save the certificate from its database settings as %s", file)
		}
	}
	return nil
}
