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

// upstream sends requests to DynamoDB with the options of the lock's client.
type upstream struct{ dynamodb.Options }

// forward proxies a request and returns the response unchanged. It signs the request again
// because the host changes.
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
	out.Header.Set("Accept-Encoding", "identity") // prevents transparent decompression
	for _, name := range []string{"X-Amz-Target", "Content-Type", "User-Agent", "X-Amz-User-Agent", "Accept-Encoding", invocationIDHeader, "Amz-Sdk-Request"} {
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

	response, err := u.HTTPClient.Do(out)
	if err != nil {
		return networkError(err)
	}
	defer func() { _ = response.Body.Close() }()

	for name, values := range response.Header {
		if name != "Connection" && name != "Keep-Alive" && name != "Transfer-Encoding" {
			w.Header()[name] = values
		}
	}
	w.WriteHeader(response.StatusCode)
	if _, err := io.Copy(w, response.Body); err != nil {
		panic(http.ErrAbortHandler) // pass the truncation on to the client
	}
	return nil
}

// endpoint returns DynamoDB's URL in a Region.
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

// networkError converts a transport failure to an error that SDKs retry.
func networkError(err error) *apiError {
	if sending, ok := err.(*url.Error); ok { //nolint:errorlint // strip only the outer error, which adds the URL
		err = sending.Err
	}
	return &apiError{Type: "InternalServerError", Text: "no response from DynamoDB: " + err.Error(), ours: true, status: http.StatusBadGateway}
}

// signature holds a request's credential scope and signing time.
type signature struct {
	key, region, service string // empty if the request is not signed
	time                 time.Time
}

// signatureOf parses an Authorization header such as
// "AWS4-HMAC-SHA256 Credential=AKIA…/20261231/eu-central-1/dynamodb/aws4_request, …".
func signatureOf(r *http.Request) signature {
	// Prefer the client's timestamp, which its SDK corrects for clock skew.
	s := signature{time: time.Now()}
	if at, err := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date")); err == nil {
		s.time = at
	}
	_, credential, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	credential, _, _ = strings.Cut(credential, ",")
	parts := strings.Split(credential, "/")
	switch n := len(parts); {
	case n >= 5:
		s.key = strings.Join(parts[:n-4], "/")
		s.region = parts[n-3]
		s.service = parts[n-2]
	case n == 4: // signed for all Regions
		s.key = parts[0]
		s.service = parts[2]
	}
	return s
}

const target = "DynamoDB_20120810."

// operation returns the request's DynamoDB operation, or "" if the request is not from an AWS
// SDK.
//
// It rejects requests for another service or account, even while [Server.Bypass] is on. The
// server cannot forward such a request unchanged, because the signature covers this server's
// host and path. Signing it again would send it with the run's credentials instead of the
// client's.
func (s *Server) operation(r *http.Request) (string, error) {
	full := r.Header.Get("X-Amz-Target")
	signed := signatureOf(r)
	operation, ours := strings.CutPrefix(full, target)
	service := signed.service
	otherTarget := full != "" && !ours
	if otherTarget {
		service, _, _ = strings.Cut(full, ".")
	}
	otherService := service != "" && service != "dynamodb"
	if otherTarget || otherService {
		return "", reject("UnknownOperationException", fmt.Sprintf("the request is for %s, but this endpoint serves only DynamoDB: configure a separate endpoint for the SDK client that sent the request", service))
	}
	if signed.key == "" {
		return operation, nil
	}
	own, err := s.upstream.Credentials.Retrieve(r.Context())
	if err != nil {
		return "", fmt.Errorf("no credentials for DynamoDB: %w", err)
	}
	if !sameIdentity(signed.key, own) {
		return "", reject("UnrecognizedClientException", fmt.Sprintf("access key %s belongs to a different role or account than the run's key %s: configure the SDK client that uses the other key with a Regional endpoint, such as https://dynamodb.%s.amazonaws.com",
			signed.key, own.AccessKeyID, s.upstream.Region))
	}
	return operation, nil
}

// otherRegion returns the request's Region if it differs from the lock's Region, and ""
// otherwise. With a custom endpoint, such as an emulator, it always returns "", because that
// endpoint serves all Regions.
func (s *Server) otherRegion(r *http.Request) string {
	region := signatureOf(r).region
	if region == s.upstream.Region || s.upstream.BaseEndpoint != nil {
		return ""
	}
	return region
}

// sameIdentity reports whether an access key ID is equivalent to the run's credentials. If the
// run has temporary credentials, any key in the same account matches, because the child
// process fetches separate temporary credentials.
func sameIdentity(key string, own aws.Credentials) bool {
	if key == own.AccessKeyID || account(own.AccessKeyID) == 0 { // emulator keys have no account
		return true
	}
	return own.CanExpire && account(key) == account(own.AccessKeyID)
}

// account returns the account number encoded in an access key ID, or 0 if the ID encodes none.
func account(key string) uint64 {
	unknownPrefix := !strings.HasPrefix(key, "AKIA") && !strings.HasPrefix(key, "ASIA")
	if len(key) != 20 || unknownPrefix {
		return 0
	}
	id, err := base32.StdEncoding.DecodeString(key[4:])
	if err != nil {
		return 0
	}
	return binary.BigEndian.Uint64(id[:8]) >> 16 & 0x7fffffffff80 >> 7
}
