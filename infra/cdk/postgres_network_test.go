package cdk_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsec2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssecretsmanager"

	"github.com/solotick/solotick/infra/cdk"
)

const (
	lookupKey   = "vpc-provider:account=" + productionAccount + ":filter.vpc-id=vpc-11111111:region=us-east-1:returnAsymmetricSubnets=true"
	unusedRange = "10.0.255.0/24"
)

// subnetPrefix starts the IDs of each group of subnets. A group's name is its type, except that Batch is private.
var subnetPrefix = map[string]string{"Public": "subnet-1111111", "Private": "subnet-2222222", "Isolated": "subnet-3333333", "Batch": "subnet-4444444"}

// lookupResult describes a VPC with the given groups of subnets, in three zones.
func lookupResult(names ...string) map[string]any {
	var groups []any
	for _, name := range names {
		var subnets []any
		for _, zone := range []string{"a", "b", "c"} {
			subnets = append(subnets, map[string]any{
				"subnetId": subnetPrefix[name] + zone, "cidr": "10.0.0.0/24", "availabilityZone": "us-east-1" + zone, "routeTableId": "rtb-1111111" + zone,
			})
		}
		groups = append(groups, map[string]any{"name": name, "type": strings.Replace(name, "Batch", "Private", 1), "subnets": subnets})
	}
	return map[string]any{"vpcId": "vpc-11111111", "vpcCidrBlock": "10.0.0.0/16", "availabilityZones": []any{}, "subnetGroups": groups}
}

// lookedUp returns a world whose app has looked up a VPC with the given groups of subnets.
func lookedUp(t *testing.T, groups ...string) *world {
	t.Helper()
	w := newWorldWith(t, awscdk.AppProps{BuiltinCloudFormationValidation: new(false), Context: &map[string]any{lookupKey: lookupResult(groups...)}})
	w.stack = w.productionStack("shop")
	return w
}

// sameVPC returns the app's own lookup of the database's VPC.
func (w *world) sameVPC() awsec2.IVpc {
	return awsec2.Vpc_FromLookup(w.stack, new("Own"), &awsec2.VpcLookupOptions{VpcId: &someDatabase().VpcID})
}

func (w *world) otherVPC() awsec2.IVpc { return awsec2.NewVpc(w.stack, new("Own"), nil) }

func ofType(kind awsec2.SubnetType) *awsec2.SubnetSelection {
	return &awsec2.SubnetSelection{SubnetType: kind}
}

func (w *world) wantCounts(counts map[string]int) {
	w.Helper()
	for kind, want := range counts {
		if got := len(w.resources("AWS::EC2::" + kind)); got != want {
			w.Errorf("got %d of %s, want %d", got, kind, want)
		}
	}
}

// networkOfShop returns the IDs of the subnets and security groups of the job shop.
func (w *world) networkOfShop() (subnets, groups []string) {
	for id, r := range w.resources("AWS::Lambda::Function") {
		if strings.HasPrefix(id, "shop") {
			config, _ := resolve(r["Properties"]).(map[string]any)["VpcConfig"].(map[string]any)
			return list(config["SubnetIds"]), list(config["SecurityGroupIds"])
		}
	}
	return nil, nil
}

func inThreeZones(group string) []string {
	return []string{subnetPrefix[group] + "a", subnetPrefix[group] + "b", subnetPrefix[group] + "c"}
}

func TestPostgresKeepsJobsNetwork(t *testing.T) {
	const cache, clients = "sg-22222222", "${DatabaseClientsD3CE02C8.GroupId}"
	hosting := func(w *world, vpc awsec2.IVpc, subnets *awsec2.SubnetSelection) cdk.Hosting {
		group := awsec2.SecurityGroup_FromSecurityGroupId(w.stack, new("Cache"), new(cache), nil)
		return cdk.Hosting{Vpc: vpc, VpcSubnets: subnets, SecurityGroups: []awsec2.ISecurityGroup{group}}
	}
	batch := &awsec2.SubnetSelection{SubnetGroupName: new("Batch")}

	type props = cdk.DeploymentProps
	for name, test := range map[string]struct {
		change          func(*world, *props)
		subnets, groups []string
	}{
		"job's subnets": {
			func(w *world, p *props) { p.Jobs[0].Hosting = hosting(w, w.sameVPC(), batch) },
			inThreeZones("Batch"),
			[]string{cache, clients},
		},
		"deployment in the VPC": {
			func(w *world, p *props) { p.Hosting = hosting(w, w.sameVPC(), batch) },
			inThreeZones("Private"),
			[]string{cache, clients},
		},
		"copy of a deployment in another VPC": {
			func(w *world, p *props) {
				p.Hosting = hosting(w, w.otherVPC(), nil)
				p.Jobs[0].Hosting = p.Hosting
			},
			inThreeZones("Private"),
			[]string{clients},
		},
		"second private group": {
			func(_ *world, p *props) { p.Postgres.Subnets = batch },
			inThreeZones("Batch"),
			[]string{clients},
		},
		"imported subnet": {
			func(w *world, p *props) {
				subnet := awsec2.Subnet_FromSubnetId(w.stack, new("Own"), new("subnet-55555555"))
				p.Postgres.Subnets = &awsec2.SubnetSelection{Subnets: &[]awsec2.ISubnet{subnet}}
			},
			[]string{"subnet-55555555"},
			[]string{clients},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := lookedUp(t, "Private", "Batch")
			p := w.databaseProps(someDatabase())
			test.change(w, &p)
			w.mustDeploy(p)

			subnets, groups := w.networkOfShop()
			if !slices.Equal(subnets, test.subnets) {
				t.Errorf("the job has the subnets %v, want %v", subnets, test.subnets)
			}
			if !slices.Equal(groups, test.groups) {
				t.Errorf("the job has the security groups %v, want %v", groups, test.groups)
			}
		})
	}
}

func TestPostgresEndpointsServeOnlyItsJobs(t *testing.T) {
	w, db := lookedUp(t, "Private", "Batch"), someDatabase()
	private := *w.sameVPC().PrivateSubnets()
	db.Subnets = &awsec2.SubnetSelection{Subnets: &[]awsec2.ISubnet{private[0], private[3], private[1], private[2]}} // the first two share a zone
	db.CreateEndpoints = true
	w.mustDeploy(w.databaseProps(db))

	w.wantOnlyIn("AWS::Lambda::Function", "shop", "AWS_ENDPOINT_URL_EVENTBRIDGE", "AWS_ENDPOINT_URL_SECRETS_MANAGER")
	w.wantCounts(map[string]int{"VPCEndpoint": 3, "SecurityGroupIngress": 3, "NatGateway": 0})
	twoZones := inThreeZones("Private")[:2]
	w.template().ResourcePropertiesCountIs(new("AWS::EC2::VPCEndpoint"), map[string]any{"PrivateDnsEnabled": false, "SubnetIds": twoZones}, new(2.0))
	if groups := w.text(w.resources("AWS::EC2::SecurityGroup")); strings.Contains(groups, "SecurityGroupIngress") {
		t.Errorf("a group admits an address range: %s", groups)
	}
}

func TestPostgresEndpointNeedsSecretsOfItsRegion(t *testing.T) {
	remote := secretARN(productionAccount, "eu-west-1", "remote")
	readBy := func(job int) func(*cdk.DeploymentProps) {
		return func(p *cdk.DeploymentProps) {
			p.Secrets = map[string]string{"MAIL_KEY": remote}
			p.Jobs[job].Secrets = []string{"MAIL_KEY"}
		}
	}

	for name, c := range map[string]struct {
		change func(*cdk.DeploymentProps)
		want   string
	}{
		"database's secret":   {func(p *cdk.DeploymentProps) { p.Postgres.Secret = remote }, "DATABASE_SECRET from eu-west-1"},
		"job in the VPC":      {readBy(0), "replicate the secret to us-east-1"},
		"job outside the VPC": {readBy(1), ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := lookedUp(t, "Private")
			p := w.databaseProps(someDatabase())
			p.Postgres.CreateEndpoints = true
			c.change(&p)
			w.deployAndWant(p, c.want)
		})
	}
}

func TestPostgresAdmitsJobsToEachHostsPort(t *testing.T) {
	w, db := lookedUp(t, "Private"), someDatabase()
	db.URL = "postgres://a.example.com,b.example.com:6432,c.example.com:6432/shop?target_session_attrs=read-write"
	w.mustDeploy(w.databaseProps(db))

	w.wantCounts(map[string]int{"SecurityGroupIngress": 2})
	for _, port := range []int{5432, 6432} {
		w.has("AWS::EC2::SecurityGroupIngress", map[string]any{"FromPort": port, "ToPort": port})
	}
}

func TestPostgresWithoutGatewayChangesNoRoute(t *testing.T) {
	w, db := lookedUp(t, "Isolated"), someDatabase()
	db.Subnets = ofType(awsec2.SubnetType_PRIVATE_ISOLATED)
	db.CreateEndpoints = true
	db.OmitDynamoDBGateway = true
	w.mustDeploy(w.databaseProps(db))

	w.wantCounts(map[string]int{"VPCEndpoint": 2})
	if strings.Contains(w.text(w.template().ToJSON()), "rtb-") {
		t.Error("the template names a shared route table")
	}
}

// Each error must name settings with which the next synthesis succeeds.
func TestPostgresAdvisesSubnets(t *testing.T) {
	type network = cdk.Postgres
	subnet, subnetAndEndpoints := network{NewSubnetCIDR: unusedRange}, network{NewSubnetCIDR: unusedRange, CreateEndpoints: true}
	isolated := network{Subnets: ofType(awsec2.SubnetType_PRIVATE_ISOLATED), CreateEndpoints: true}
	private := network{Subnets: ofType(awsec2.SubnetType_PRIVATE_WITH_EGRESS)}
	advice := []string{"set NewSubnetCIDR", "set CreateEndpoints", "PRIVATE_ISOLATED", "PRIVATE_WITH_EGRESS"}

	for name, test := range map[string]struct {
		groups         []string
		first          network
		advice         []string
		second         network
		nat, endpoints int
	}{
		"default VPC":                {[]string{"Public"}, network{}, advice[:2], subnet, 1, 0},
		"default VPC with endpoints": {[]string{"Public"}, network{CreateEndpoints: true}, advice[:2], subnetAndEndpoints, 0, 3},
		"isolated":                   {[]string{"Isolated"}, network{}, advice[1:3], isolated, 0, 3},
		"isolated and public":        {[]string{"Public", "Isolated"}, network{}, advice[:3], subnet, 1, 0},
		"no place for a gateway":     {[]string{"Isolated"}, subnet, advice[1:2], subnetAndEndpoints, 0, 3},
		"public subnets chosen":      {[]string{"Public", "Private"}, network{Subnets: ofType(awsec2.SubnetType_PUBLIC)}, advice[3:], private, 0, 0},
		"unknown group":              {[]string{"Private"}, network{Subnets: &awsec2.SubnetSelection{SubnetGroupName: new("Batch")}}, advice[3:], private, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			deploy := func(n network, want string) *world {
				w, db := lookedUp(t, test.groups...), someDatabase()
				db.Subnets = n.Subnets
				db.CreateEndpoints = n.CreateEndpoints
				db.NewSubnetCIDR = n.NewSubnetCIDR

				p := w.databaseProps(db)
				p.Jobs = p.Jobs[:1]
				p.Tags = map[string]string{"team": "night"}
				w.deployAndWant(p, want)
				return w
			}

			w := deploy(test.first, "cdk.context.json")
			w.wantCounts(map[string]int{"NatGateway": 0, "VPCEndpoint": 0})
			message := strings.Join(annotations(w.stack, "error"), "\n")
			for _, setting := range advice {
				if got, want := strings.Contains(message, setting), slices.Contains(test.advice, setting); got != want {
					t.Errorf("%q has %q: %t, want %t", message, setting, got, want)
				}
			}

			w = deploy(test.second, "")
			w.wantCounts(map[string]int{"NatGateway": test.nat, "Route": test.nat, "VPCEndpoint": test.endpoints})
			for _, kind := range []string{"Subnet", "RouteTable", "EIP", "NatGateway", "VPCEndpoint", "SecurityGroup"} {
				for id, r := range w.resources("AWS::EC2::" + kind) {
					if !strings.Contains(w.text(r), `"night"`) {
						t.Errorf("%s lacks the deployment's tag", id)
					}
				}
			}
		})
	}
}

func TestPostgresLookupNeedsAccount(t *testing.T) {
	w, _ := emptyWorld(t)
	w.deployAndWant(w.databaseProps(someDatabase()), "sign in to AWS")
}

// shopDatabase is the sample of docs/deploy.md.
func shopDatabase(host, port *string, login awssecretsmanager.ISecret, vpc awsec2.IVpc, group awsec2.ISecurityGroup) *cdk.Postgres {
	return &cdk.Postgres{
		URL:    "postgres://" + *host + ":" + *port + "/shop",
		Secret: *login.SecretArn(), // the username and password of the jobs' role
		Vpc:    vpc, SecurityGroup: group,
	}
}

// The database's stack must not refer to the jobs' stack, because the two would form a cycle.
func TestPostgresUsesConstructsOfAnotherStack(t *testing.T) {
	w, _ := emptyWorld(t)
	data := w.siblingStack("data")
	vpc := isolatedVPC(data)
	host := awscdk.NewCfnParameter(data, new("Host"), nil).ValueAsString()
	port := awscdk.NewCfnParameter(data, new("Port"), nil).ValueAsString()
	login := awssecretsmanager.NewSecret(data, new("Login"), nil)
	group := awsec2.NewSecurityGroup(data, new("Server"), &awsec2.SecurityGroupProps{Vpc: vpc})

	db := shopDatabase(host, port, login, vpc, group)
	db.Subnets = ofType(awsec2.SubnetType_PRIVATE_ISOLATED)
	db.CreateEndpoints = true
	w.mustDeploy(w.databaseProps(db))

	w.wantCounts(map[string]int{"VPCEndpoint": 3, "SecurityGroupIngress": 3})
	w.wantOnlyIn("AWS::EC2::SecurityGroupIngress", "DatabaseClients", `"ToPort":{"Fn::ImportValue"`)
	if got := len(*data.Dependencies()); got != 0 {
		t.Errorf("the database's stack has %d dependencies", got)
	}
}

func TestRouteCheckIncludesSecretsManager(t *testing.T) {
	type props = cdk.DeploymentProps
	for want, change := range map[string]func(*world, *props){
		`"shop" cannot reach secretsmanager from`: func(w *world, p *props) { withBothEndpoints(w.stack, p.Postgres.Vpc) },

		// The database's interface endpoints admit no other job.
		`"ping" cannot reach events and secretsmanager from`: func(_ *world, p *props) {
			p.Postgres.CreateEndpoints = true
			p.Jobs[1].Vpc = p.Postgres.Vpc
			p.Jobs[1].Secrets = []string{"MAIL_KEY"}
			p.Secrets = map[string]string{"MAIL_KEY": secretARN(productionAccount, "us-east-1", "mail")}
		},
	} {
		w, _ := emptyWorld(t)
		db := databaseOnInternet()
		db.Vpc = isolatedVPC(w.stack)
		db.SecurityGroup = awsec2.NewSecurityGroup(w.stack, new("Server"), &awsec2.SecurityGroupProps{Vpc: db.Vpc})
		db.Subnets = ofType(awsec2.SubnetType_PRIVATE_ISOLATED)
		p := w.databaseProps(db)
		change(w, &p)
		subscribeEmail(w.deployment(p).Topic)

		w.template() // runs the aspects
		if got := annotations(w.stack, "error"); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("got the errors %q, want only %q", got, want)
		}
	}
}
