package dynamojson_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"pgregory.net/rapid"

	"github.com/solotick/solotick/internal/base/dynamojson"
	"github.com/solotick/solotick/internal/repo/seed"
)

// echo is a fake DynamoDB that returns the item of each PutItem. This tests the package
// against the SDK's encoder and decoder.
type echo struct {
	got map[string]types.AttributeValue
}

func (e *echo) Do(r *http.Request) (*http.Response, error) {
	var in struct{ Item dynamojson.Item }
	err := json.NewDecoder(r.Body).Decode(&in)
	if err == nil {
		e.got, err = in.Item.SDK()
	}
	if err != nil {
		return nil, err
	}
	out, err := json.Marshal(map[string]dynamojson.Item{"Attributes": dynamojson.FromSDK(e.got)})
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(bytes.NewReader(out)), Request: r}, err
}

func TestRoundTripThroughSDK(t *testing.T) {
	e := &echo{}
	client := dynamodb.New(dynamodb.Options{Region: "eu-central-1", Credentials: credentials.NewStaticCredentialsProvider("a", "b", ""), HTTPClient: e, Retryer: aws.NopRetryer{}})
	seed.Check(t, func(rt *rapid.T) {
		item := rapid.MapOfN(rapid.StringN(1, 5, -1), values(3), 0, 5).Draw(rt, "item")
		out, err := client.PutItem(t.Context(), &dynamodb.PutItemInput{TableName: aws.String("t"), Item: item})
		if err != nil {
			rt.Fatal(err)
		}
		if !reflect.DeepEqual(e.got, item) {
			rt.Fatalf("request decoded as %s", encode(e.got))
		}
		if !reflect.DeepEqual(out.Attributes, item) {
			rt.Fatalf("response decoded as %s", encode(out.Attributes))
		}
	})
}

// values generates attribute values of any type, nested up to depth.
func values(depth int) *rapid.Generator[types.AttributeValue] {
	text, binary := rapid.String(), rapid.SliceOfN(rapid.Byte(), 0, 8)
	number := rapid.Map(rapid.Float64(), func(f float64) string { return fmt.Sprint(f) })
	kinds := []*rapid.Generator[types.AttributeValue]{
		rapid.Map(text, func(s string) types.AttributeValue { return &types.AttributeValueMemberS{Value: s} }),
		rapid.Map(number, func(s string) types.AttributeValue { return &types.AttributeValueMemberN{Value: s} }),
		rapid.Map(binary, func(b []byte) types.AttributeValue {
			return &types.AttributeValueMemberB{Value: append([]byte{}, b...)}
		}),
		rapid.Map(rapid.Bool(), func(b bool) types.AttributeValue { return &types.AttributeValueMemberBOOL{Value: b} }),
		rapid.Just[types.AttributeValue](&types.AttributeValueMemberNULL{Value: true}),
		rapid.Map(rapid.SliceOfN(text, 1, 3), func(s []string) types.AttributeValue { return &types.AttributeValueMemberSS{Value: s} }),
		rapid.Map(rapid.SliceOfN(number, 1, 3), func(s []string) types.AttributeValue { return &types.AttributeValueMemberNS{Value: s} }),
		rapid.Map(rapid.SliceOfN(binary, 1, 3), func(s [][]byte) types.AttributeValue { return &types.AttributeValueMemberBS{Value: s} }),
	}
	if depth > 0 {
		kinds = append(kinds,
			rapid.Map(rapid.SliceOfN(values(depth-1), 0, 3), func(l []types.AttributeValue) types.AttributeValue {
				return &types.AttributeValueMemberL{Value: append([]types.AttributeValue{}, l...)}
			}),
			rapid.Map(rapid.MapOfN(rapid.StringN(1, 3, -1), values(depth-1), 0, 3), func(m map[string]types.AttributeValue) types.AttributeValue {
				return &types.AttributeValueMemberM{Value: m}
			}))
	}
	return rapid.OneOf(kinds...)
}

func encode(item map[string]types.AttributeValue) []byte {
	text, err := json.Marshal(dynamojson.FromSDK(item))
	if err != nil {
		return []byte(err.Error())
	}
	return text
}

func TestSDKRejectsMalformedValues(t *testing.T) {
	for text, want := range map[string]dynamojson.ValueError{
		`{"a":{}}`:                      dynamojson.ErrEmpty,
		`{"a":null}`:                    dynamojson.ErrEmpty,
		`{"a":{"S":null}}`:              dynamojson.ErrEmpty,
		`{"a":{"L":[{"S":"x"},{}]}}`:    dynamojson.ErrEmpty,
		`{"a":{"S":"x","N":"1"}}`:       dynamojson.ErrMultipleTypes,
		`{"":{"S":"x"}}`:                dynamojson.ErrEmptyName,
		`{"a":{"M":{"":{"S":"x"}}}}`:    dynamojson.ErrEmptyName,
		`{"a":` + nested(33) + `}`:      dynamojson.ErrTooDeep,
		`{"a":` + nested(32) + `}`:      "",
		`{"a":{"SS":[]},"b":{"B":""}}`:  "", // DynamoDB validates the contents
		`{"a":{"N":"1e400"},"b":null }`: dynamojson.ErrEmpty,
	} {
		var item dynamojson.Item
		if err := json.Unmarshal([]byte(text), &item); err != nil {
			t.Fatal(err)
		}
		_, err := item.SDK()
		valueErr, _ := errors.AsType[dynamojson.ValueError](err)
		if valueErr != want {
			t.Errorf("%.40s: %v, want %q", text, err, want)
		}
	}
}

// nested returns a string value inside lists, at the given depth.
func nested(depth int) string {
	return strings.Repeat(`{"L":[`, depth-1) + `{"S":"x"}` + strings.Repeat(`]}`, depth-1)
}

// FuzzItem checks that every valid item survives a round trip.
func FuzzItem(f *testing.F) {
	for _, seed := range []string{
		`{"a":{"S":"x"},"b":{"N":"1"},"c":{"B":"eA=="},"d":{"BOOL":false},"e":{"NULL":true}}`,
		`{"a":{"SS":["x"]},"b":{"NS":["1"]},"c":{"BS":["eA==",""]},"d":{"L":[{"M":{"a":{"S":""}}}]}}`,
		`{"a":{"S":"x","N":"1"}}`, `{"a":{"L":[null]}}`, `{"":{"S":"\ud800"}}`, `[]`, `{"a":{"s":"x"}}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var item dynamojson.Item
		if json.Unmarshal(text, &item) != nil {
			return
		}
		values, err := item.SDK()
		if err != nil {
			return
		}
		again, err := json.Marshal(dynamojson.FromSDK(values))
		if err != nil {
			t.Fatal(err)
		}
		var back dynamojson.Item
		if err := json.Unmarshal(again, &back); err != nil {
			t.Fatalf("%v in %s", err, again)
		}
		if same, err := back.SDK(); err != nil || !reflect.DeepEqual(same, values) {
			t.Fatalf("%s came back as %s, %v", text, again, err)
		}
	})
}
