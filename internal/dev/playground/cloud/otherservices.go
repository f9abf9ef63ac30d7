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

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/contract/manifest"
)

// Profile is a real AWS account chosen by the user. Requests for services that are not
// emulated are re-signed and forwarded to that account. Functions never receive the account's
// credentials, so they cannot reach real tables or event buses.
type Profile struct {
	Name   string     // AWS profile name
	Config aws.Config // credentials, Region and optional endpoint
	// Key is the random access key given to functions. Only requests with this key are
	// forwarded, so other local users cannot use the account.
	Key string
	// Used is called once per service address, on first use.
	Used func(address string)

	used sync.Map
	http http.Client
}

// NewProfile returns a Profile with a new random Key.
func NewProfile(name string, config aws.Config) *Profile {
	return &Profile{Name: name, Config: config, Key: "LOCAL" + rand.Text(), Used: func(string) {}, http: http.Client{ // does not decompress responses or follow redirects
		Transport:     &http.Transport{Proxy: http.ProxyFromEnvironment, ForceAttemptHTTP2: true, DisableCompression: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// String describes which services are emulated and which are forwarded.
func (p *Profile) String() string {
	at := "real"
	if own := aws.ToString(p.Config.BaseEndpoint); own != "" {
		at = "at " + own
	}
	return fmt.Sprintf("DynamoDB, EventBridge and Lambda are emulated. All other AWS services are %s (Region %s, profile %s).", at, p.Config.Region, p.Name)
}

// emulated lists the services whose requests are never forwarded.
var emulated = map[string]bool{"dynamodb": true, "dax": true, "events": true, "lambda": true}

// isForProfile reports whether r comes from a function and targets a resource that is not
// emulated.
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

// prefixes maps signing names to host name prefixes, where they differ.
var prefixes = map[string]string{"ses": "email", "bedrock": "bedrock-runtime", "mobiletargeting": "pinpoint", "ecr": "api.ecr"}

// global lists the services that have one endpoint for all Regions.
var global = map[string]bool{"iam": true, "route53": true, "cloudfront": true, "organizations": true}

// address returns a service's endpoint and signing Region.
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

// forward proxies r to the account.
func (p *Profile) forward(w http.ResponseWriter, r *http.Request, body []byte) {
	resp, err := p.send(r, body)
	if err != nil {
		respond(w, http.StatusBadGateway, newError("NotReached", "profile %s: cannot forward the request to %s: %v", p.Name, signatureOf(r).service, err))
		return
	}
	defer resp.Body.Close()
	maps.Copy(w.Header(), resp.Header)
	w.WriteHeader(resp.StatusCode)
	_, _ = io.Copy(w, resp.Body) // the client detects a truncated body by its length
}

// send re-signs r and sends it to the account.
func (p *Profile) send(r *http.Request, body []byte) (*http.Response, error) {
	signed := signatureOf(r)
	if strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING-") {
		return nil, errors.New("cannot re-sign a body with chunk signatures: disable chunked encoding in the client")
	}

	address, region, err := p.address(signed.service, signed.region)
	if err != nil {
		return nil, err
	}

	out := r.Clone(r.Context())
	out.RequestURI = ""
	out.Host = address.Host
	out.URL.Scheme = address.Scheme
	out.URL.Host = address.Host
	out.Body = io.NopCloser(bytes.NewReader(body))
	out.ContentLength = int64(len(body))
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
		return nil, fmt.Errorf("retrieve credentials: %w", err)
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

// signature holds the credential scope of a request. It is zero for an unsigned request.
type signature struct {
	service, region string
	key             string // the access key; empty for a presigned URL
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

// variables maps signing names to AWS_ENDPOINT_URL_ suffixes, where they differ.
var variables = map[string]string{
	"secretsmanager": "SECRETS_MANAGER", "states": "SFN", "email": "SES", "monitoring": "CLOUDWATCH", "logs": "CLOUDWATCH_LOGS",
}

// reject responds to a request for an unsupported service, using the client's protocol.
func (a *Account) reject(w http.ResponseWriter, r *http.Request, what string) {
	const code, protocol, binary = awserr.NotEmulated, "Smithy-Protocol", "rpc-v2-cbor"
	service := signatureOf(r).service
	message := fmt.Sprintf("solotick does not emulate %s: set an endpoint for it, for example --env AWS_ENDPOINT_URL_%s=http://127.0.0.1:9000",
		what, cmp.Or(variables[service], strings.ToUpper(service), "SERVICE"))
	if a.Profile == nil && !emulated[service] {
		message += "; or, to use your real AWS account, pass --profile NAME"
	}

	type errorBody struct{ Code, Message string }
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
			errorBody
		}{errorBody: errorBody{code, message}}
	case strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded"): // SNS, STS, IAM
		body = struct {
			XMLName xml.Name `xml:"ErrorResponse"`
			Error   errorBody
		}{Error: errorBody{code, message}}
	default:
		respond(w, http.StatusBadRequest, &apiError{code, message})
		return
	}

	w.Header().Set("Content-Type", "text/xml")
	w.WriteHeader(http.StatusBadRequest)
	_ = xml.NewEncoder(w).Encode(body) // fails if the client is gone
}
