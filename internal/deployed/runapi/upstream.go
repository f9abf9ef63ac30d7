package runapi

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base32"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
)

// upstream is DynamoDB as the lock's client reaches it.
type upstream struct{ dynamodb.Options }

// forward sends a request on and passes the answer back as it is. The signature is made
// anew, because the host is another one.
func (u *upstream) forward(w http.ResponseWriter, r *http.Request, body []byte) error {
	signature := signatureOf(r)
	if signature.region == "" {
		signature.region = u.Region
	}
	to, err := u.endpoint(r.Context(), signature.region)
	if err != nil {
		return err
	}
	out, err := http.NewRequestWithContext(r.Context(), http.MethodPost, to, bytes.NewReader(body))
	if err != nil {
		return err
	}
	out.Header.Set("Accept-Encoding", "identity") // or the answer would be unpacked on its way
	for _, name := range []string{"X-Amz-Target", "Content-Type", "User-Agent", "X-Amz-User-Agent", "Accept-Encoding", "Amz-Sdk-Invocation-Id", "Amz-Sdk-Request"} {
		if v := r.Header.Get(name); v != "" {
			out.Header.Set(name, v)
		}
	}
	credentials, err := u.Credentials.Retrieve(r.Context())
	if err != nil {
		return fmt.Errorf("no credentials for DynamoDB: %w", err)
	}
	sum := sha256.Sum256(body)
	if err := v4.NewSigner().SignHTTP(r.Context(), credentials, out, hex.EncodeToString(sum[:]), "dynamodb", signature.region, signature.time); err != nil {
		return err
	}
	answer, err := u.HTTPClient.Do(out)
	if err != nil {
		return noAnswer(err)
	}
	defer func() { _ = answer.Body.Close() }() // it was read, or the sender is gone
	for name, values := range answer.Header {
		if name != "Connection" && name != "Keep-Alive" && name != "Transfer-Encoding" {
			w.Header()[name] = values
		}
	}
	w.WriteHeader(answer.StatusCode)
	if _, err := io.Copy(w, answer.Body); err != nil {
		panic(http.ErrAbortHandler) // net/http's own way to break off, as the answer did
	}
	return nil
}

// endpoint is where DynamoDB is in a Region.
func (u *upstream) endpoint(ctx context.Context, region string) (string, error) {
	if u.BaseEndpoint != nil {
		return strings.TrimSuffix(*u.BaseEndpoint, "/") + "/", nil
	}
	in := dynamodb.EndpointParameters{
		Region:       &region,
		UseFIPS:      aws.Bool(u.EndpointOptions.UseFIPSEndpoint == aws.FIPSEndpointStateEnabled),
		UseDualStack: aws.Bool(u.EndpointOptions.UseDualStackEndpoint == aws.DualStackEndpointStateEnabled),
	}
	at, err := u.EndpointResolverV2.ResolveEndpoint(ctx, in.WithDefaults())
	if err != nil {
		return "", err
	}
	return at.URI.JoinPath("/").String(), nil
}

// noAnswer is a request that had no answer.
func noAnswer(err error) *fault {
	if sending, ok := err.(*url.Error); ok { //nolint:errorlint // the outermost names our own address, the inner one the cause
		err = sending.Err
	}
	return &fault{Type: "InternalServerError", Text: "DynamoDB does not answer: " + err.Error(), ours: true, status: http.StatusBadGateway}
}

// signature is who signed a request, for what and when.
type signature struct {
	key, region, service string // "": not signed
	time                 time.Time
}

// signatureOf reads the signature of an SDK, as in
// "AWS4-HMAC-SHA256 Credential=AKIA…/20261231/eu-central-1/dynamodb/aws4_request, …".
func signatureOf(r *http.Request) signature {
	// Where a clock is wrong, the sender has found out by how much.
	s := signature{time: time.Now()}
	if at, err := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date")); err == nil {
		s.time = at
	}
	_, credential, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	credential, _, _ = strings.Cut(credential, ",")
	parts := strings.Split(credential, "/")
	switch n := len(parts); {
	case n >= 5:
		s.key, s.region, s.service = strings.Join(parts[:n-4], "/"), parts[n-3], parts[n-2]
	case n == 4: // signed for all Regions
		s.key, s.service = parts[0], parts[2]
	}
	return s
}

const target = "DynamoDB_20120810."

// operation returns the operation of DynamoDB that a request is for, "" for plain HTTP.
// It refuses what is not meant for the DynamoDB of the run: another service, or another
// account.
func (s *Server) operation(r *http.Request) (string, error) {
	full, signed := r.Header.Get("X-Amz-Target"), signatureOf(r)
	operation, ours := strings.CutPrefix(full, target)
	service := signed.service
	if full != "" && !ours {
		service, _, _ = strings.Cut(full, ".")
	}
	if full != "" && !ours || service != "" && service != "dynamodb" {
		return "", refusal("UnknownOperationException", fmt.Sprintf("the request is for %s, and this address is the DynamoDB of a run: give that client an endpoint of its own", service))
	}
	if signed.key == "" {
		return operation, nil
	}
	own, err := s.upstream.Credentials.Retrieve(r.Context())
	if err != nil {
		return "", fmt.Errorf("no credentials for DynamoDB: %w", err)
	}
	if !same(signed.key, own) {
		return "", refusal("UnrecognizedClientException", fmt.Sprintf("the request is signed with the access key %s of another role or account, and this address writes as the run's own, %s: give that client the endpoint of its Region, such as https://dynamodb.%s.amazonaws.com",
			signed.key, own.AccessKeyID, s.upstream.Region))
	}
	return operation, nil
}

// otherRegion returns the Region that a request is for, if it is not that of the lock. An
// endpoint that the user has named is the same for all.
func (s *Server) otherRegion(r *http.Request) string {
	region := signatureOf(r).region
	if region == s.upstream.Region || s.upstream.BaseEndpoint != nil {
		return ""
	}
	return region
}

// same reports whether a key is as good as the run's own. Where those are renewed from
// time to time, a program that finds its own has others of the same account.
func same(key string, own aws.Credentials) bool {
	if key == own.AccessKeyID || account(own.AccessKeyID) == 0 { // an emulator's
		return true
	}
	return own.CanExpire && account(key) == account(own.AccessKeyID)
}

// account returns the number of the account that is written in a key's id; 0: none is.
func account(key string) uint64 {
	if len(key) != 20 || !strings.HasPrefix(key, "AKIA") && !strings.HasPrefix(key, "ASIA") {
		return 0
	}
	id, err := base32.StdEncoding.DecodeString(key[4:])
	if err != nil {
		return 0
	}
	return binary.BigEndian.Uint64(id[:8]) >> 16 & 0x7fffffffff80 >> 7
}
