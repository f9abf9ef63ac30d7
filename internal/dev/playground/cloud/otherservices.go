package cloud

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/smithy-go/encoding/cbor"

	"github.com/solotick/solotick/internal/toolkit/local"
	"github.com/solotick/solotick/lockkit/singleton/manifest"
)

// Profile is an AWS account that the user has named. It gets the requests for the services that
// are not local, signed anew. No function has its credentials, so none of their clients can
// reach a table or a bus of the account.
type Profile struct {
	Name   string     // of the profile
	Config aws.Config // its credentials and Region, and its endpoint, if it has one
	// Key is the access key of the functions. Without it, as for another user of this machine,
	// no request is passed on.
	Key string
	// Used is called with the address of each service, the first time only.
	Used func(address string)

	used sync.Map
	http http.Client
}

// NewProfile returns the account of a profile.
func NewProfile(name string, config aws.Config) *Profile {
	return &Profile{Name: name, Config: config, Key: "LOCAL" + rand.Text(), Used: func(string) {}, http: http.Client{ // which changes no answer
		Transport:     &http.Transport{Proxy: http.ProxyFromEnvironment, ForceAttemptHTTP2: true, DisableCompression: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// String says which services are local, and which are the account's.
func (p *Profile) String() string {
	at := "the real ones"
	if own := aws.ToString(p.Config.BaseEndpoint); own != "" {
		at = "at " + own
	}
	return fmt.Sprintf("DynamoDB, EventBridge and Lambda are played here. All other AWS services are %s, in %s, by your profile %s.", at, p.Config.Region, p.Name)
}

// emulated are the services whose requests are never passed on.
var emulated = map[string]bool{"dynamodb": true, "dax": true, "events": true, "lambda": true}

// isForProfile reports whether a request is passed on to the account: it is from a function,
// and for nothing that is local.
func (a *Account) isForProfile(r *http.Request, body []byte) bool {
	signed := signatureOf(r)
	if a.Profile == nil || emulated[signed.service] || subtle.ConstantTimeCompare([]byte(signed.key), []byte(a.Profile.Key)) != 1 {
		return false
	}
	var in struct {
		Path     string
		QueueURL string `json:"QueueUrl"`
	}
	target := r.Header.Get("X-Amz-Target")
	switch err := json.Unmarshal(body, &in); {
	case err == nil && strings.HasPrefix(target, "AmazonSQS."):
		_, err := a.deadLetters(in.QueueURL)
		return err != nil
	case err == nil && strings.HasPrefix(target, "AmazonSSM."):
		return in.Path != manifest.Root && !strings.HasPrefix(in.Path, manifest.Root+"/")
	default:
		return true
	}
}

// prefixes are the services whose addresses begin with another name than their signature has.
var prefixes = map[string]string{"ses": "email", "bedrock": "bedrock-runtime", "mobiletargeting": "pinpoint", "ecr": "api.ecr"}

// global are the services that have one address for all Regions.
var global = map[string]bool{"iam": true, "route53": true, "cloudfront": true, "organizations": true}

// address is that of a service, with the Region for the signature.
func (p *Profile) address(service, region string) (host *url.URL, _ string, err error) {
	if at := aws.ToString(p.Config.BaseEndpoint); at != "" {
		host, err = url.Parse(at)
		return host, region, err
	}
	prefix := cmp.Or(prefixes[service], service)
	domain := "amazonaws.com"
	if strings.HasPrefix(region, "cn-") {
		domain += ".cn"
	}
	if global[service] {
		return &url.URL{Scheme: "https", Host: prefix + "." + domain}, "us-east-1", nil
	}
	return &url.URL{Scheme: "https", Host: prefix + "." + region + "." + domain}, region, nil
}

// forward passes a request on and its answer back.
func (p *Profile) forward(w http.ResponseWriter, r *http.Request, body []byte) {
	resp, err := p.send(r, body)
	if err != nil {
		answer(w, http.StatusBadGateway, newError("NotReached", "the profile %s was named for %s, and there is no answer: %v", p.Name, signatureOf(r).service, err))
		return
	}
	defer resp.Body.Close()
	maps.Copy(w.Header(), resp.Header)
	w.WriteHeader(resp.StatusCode)
	_, _ = io.Copy(w, resp.Body) // the client is gone, or notices by the length
}

// send signs a request anew and sends it to the account.
func (p *Profile) send(r *http.Request, body []byte) (*http.Response, error) {
	signed := signatureOf(r)
	if strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING-") {
		return nil, errors.New("its client signs the body in pieces, which cannot be signed anew here: let it send the body as a whole")
	}
	address, region, err := p.address(signed.service, signed.region)
	if err != nil {
		return nil, err
	}
	out := r.Clone(r.Context())
	out.RequestURI, out.Host, out.URL.Scheme, out.URL.Host = "", address.Host, address.Scheme, address.Host
	out.Body, out.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	for _, name := range []string{"Authorization", "X-Amz-Date", "X-Amz-Security-Token", "Connection", "Content-Length"} {
		out.Header.Del(name)
	}
	sum := sha256.Sum256(body)
	hash := hex.EncodeToString(sum[:])
	if signed.service == "s3" {
		out.Header.Set("X-Amz-Content-Sha256", hash)
	}
	credentials, err := p.Config.Credentials.Retrieve(r.Context())
	if err != nil {
		return nil, fmt.Errorf("its credentials: %w", err)
	}
	signer := v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = signed.service == "s3" })
	if err := signer.SignHTTP(r.Context(), credentials, out, hash, signed.service, region, time.Now()); err != nil {
		return nil, err
	}
	if _, known := p.used.LoadOrStore(address.Host, true); !known {
		p.Used(address.Host)
	}
	return p.http.Do(out)
}

// signature is what the signature of a request says about it; the zero value: it has none of
// AWS's.
type signature struct {
	service, region string
	key             string // the access key; "" for a URL that was signed for somebody else
}

func signatureOf(r *http.Request) signature {
	scope, key := r.URL.Query().Get("X-Amz-Credential"), ""
	if _, credential, signed := strings.Cut(r.Header.Get("Authorization"), "Credential="); signed {
		scope, _, _ = strings.Cut(credential, ",")
		key, _, _ = strings.Cut(scope, "/")
	}
	parts := strings.Split(strings.TrimSpace(scope), "/") // key, date, region, service, aws4_request
	if len(parts) < 3 || parts[len(parts)-1] != "aws4_request" {
		return signature{}
	}
	return signature{service: parts[len(parts)-2], region: parts[2], key: key}
}

// variables are the services whose variable for an endpoint has another name than their
// signature.
var variables = map[string]string{
	"secretsmanager": "SECRETS_MANAGER", "states": "SFN", "email": "SES", "monitoring": "CLOUDWATCH", "logs": "CLOUDWATCH_LOGS",
}

// refuse answers a request for a service that is not supported, in the protocol of its client.
func refuse(w http.ResponseWriter, r *http.Request, what string) {
	const code, protocol, binary = local.NotEmulated, "Smithy-Protocol", "rpc-v2-cbor"
	service := signatureOf(r).service
	message := fmt.Sprintf("solotick plays no %s on this machine: say where one answers, such as --env AWS_ENDPOINT_URL_%s=http://127.0.0.1:9000",
		what, cmp.Or(variables[service], strings.ToUpper(service), "SERVICE"))
	type fault struct{ Code, Message string }
	var body any
	switch {
	case r.Header.Get(protocol) == binary: // CloudWatch
		w.Header().Set(protocol, binary)
		w.Header().Set("Content-Type", "application/cbor")
		w.WriteHeader(http.StatusBadRequest)
		_, _ = w.Write(cbor.Encode(cbor.Map{"__type": cbor.String(code), "message": cbor.String(message)})) // fails if the client is gone
		return
	case service == "s3":
		body = struct {
			XMLName xml.Name `xml:"Error"`
			fault
		}{fault: fault{code, message}}
	case strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded"): // SNS, STS, IAM
		body = struct {
			XMLName xml.Name `xml:"ErrorResponse"`
			Error   fault
		}{Error: fault{code, message}}
	default:
		answer(w, http.StatusBadRequest, &apiError{code, message})
		return
	}
	w.Header().Set("Content-Type", "text/xml")
	w.WriteHeader(http.StatusBadRequest)
	_ = xml.NewEncoder(w).Encode(body) // fails if the client is gone
}
