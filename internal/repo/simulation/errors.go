package simulation

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/solotick/solotick/internal/repo/accounttest"
)

// Everyday errors of a handler. Unlike [ErrDown], each is too long for the lock item, and has its cause near
// the end. The texts are modeled on the AWS SDK and pgx; they were not captured on AWS.
var (
	ErrDenied = queryError("AccessDeniedException",
		"User: arn:aws:sts::000000000000:assumed-role/"+accounttest.GeneratedName("report", "Role")+
			"/"+accounttest.GeneratedName("report", "Function")+
			" is not authorized to perform: dynamodb:Query"+
			" on resource: arn:aws:dynamodb:us-east-1:000000000000:table/shop-OrdersA9B65338-1UV3WX5YZ7AB9"+
			" because no identity-based policy allows the dynamodb:Query action")

	ErrNoTable = queryError("ResourceNotFoundException", "Requested resource not found")

	ErrReservedWord = queryError("ValidationException",
		"Invalid KeyConditionExpression: Attribute name is a reserved keyword; reserved keyword: day")

	ErrNoConnection = errors.New("read the day's orders: failed to connect to `user=report database=shop`:" +
		" 10.0.12.34:5432 (shop-db.cluster-c9akciq32xyz.us-east-1.rds.amazonaws.com):" +
		" dial error: dial tcp 10.0.12.34:5432: connect: connection refused")
)

// LongError returns one of the everyday errors. Consecutive numbers cycle through them.
func LongError(n uint64) error {
	all := []error{ErrDenied, ErrNoTable, ErrReservedWord, ErrNoConnection}
	return all[n%uint64(len(all))]
}

// queryError wraps an error from DynamoDB as the SDK and then a handler do.
func queryError(code, message string) error {
	response := &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: &http.Response{StatusCode: http.StatusBadRequest}},
		Err:      &smithy.GenericAPIError{Code: code, Message: message},
	}

	return fmt.Errorf("read the day's orders: %w", &smithy.OperationError{
		ServiceID:     "DynamoDB",
		OperationName: "Query",
		Err:           &awshttp.ResponseError{ResponseError: response, RequestID: strings.Repeat("7KQ2", 13)},
	})
}
