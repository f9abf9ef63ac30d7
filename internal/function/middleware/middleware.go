// Package middleware puts a function around any handler that lambda.Start accepts. Unlike
// [lambda.Handler.Invoke], it keeps streamed responses, content types and options.
package middleware

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"reflect"

	"github.com/aws/aws-lambda-go/lambda"
)

// Call calls a handler with a payload, and returns the handler's own response and error.
type Call func(ctx context.Context, payload []byte) (any, error)

// Func is middleware. It returns a response from the handler, or any value that encodes as JSON.
type Func func(ctx context.Context, payload []byte, handler Call) (any, error)

// Around returns a handler for lambda.Start that passes each event to serve. If there are no
// options, the options of lambda.StartWithOptions apply, except for those that affect decoding.
func Around(handler any, serve Func, options []lambda.Option) any {
	var outer any
	var decoding decoding
	if _, raw := handler.(lambda.Handler); raw || !valid(handler) { // NewHandler reports an invalid handler
		outer = rawHandler{lambda.NewHandler(handler), serve}
	} else {
		call := func(ctx context.Context, payload []byte) (any, error) {
			return decoding.call(ctx, reflect.ValueOf(handler), payload)
		}
		outer = func(ctx context.Context, payload json.RawMessage) (any, error) { return serve(ctx, payload, call) }
	}
	if len(options) == 0 {
		return outer
	}
	configured := lambda.NewHandlerWithOptions(outer, options...)
	decoding = decodingOf(configured)
	return configured
}

// MapError returns a handler that passes each error, or nil, through change. Unlike [Around], it keeps a function's
// type, so Lambda still decodes the event. It returns a handler from [lambda.NewHandler] unchanged, because any other
// type would lose that handler's context and streaming.
func MapError(handler any, change func(error) error) any {
	t := reflect.TypeOf(handler)
	if t == reflect.TypeOf(lambda.NewHandler(nil)) {
		return handler
	}

	if raw, ok := handler.(lambda.Handler); ok {
		return rawHandler{raw, func(ctx context.Context, payload []byte, call Call) (any, error) {
			response, err := call(ctx, payload)
			return response, change(err)
		}}
	}

	if !valid(handler) || t.NumOut() == 0 || t.Out(t.NumOut()-1) != reflect.TypeFor[error]() {
		return handler
	}
	return reflect.MakeFunc(t, func(args []reflect.Value) []reflect.Value {
		results := reflect.ValueOf(handler).Call(args)
		last := len(results) - 1

		err, _ := reflect.TypeAssert[error](results[last])
		err = change(err)
		results[last] = reflect.ValueOf(&err).Elem()
		return results
	}).Interface()
}

// rawHandler serves a handler that takes and returns bytes.
type rawHandler struct {
	handler lambda.Handler
	serve   Func
}

// Invoke implements [lambda.Handler].
func (h rawHandler) Invoke(ctx context.Context, payload []byte) ([]byte, error) {
	response, err := h.serve(ctx, payload, func(ctx context.Context, payload []byte) (any, error) {
		response, err := h.handler.Invoke(ctx, payload)
		return bytes.Clone(response), err // a handler from lambda.NewHandler reuses its buffer
	})
	if raw, ok := response.([]byte); ok || err != nil {
		return raw, err
	}
	return json.Marshal(response)
}

// valid reports whether handler is a function with a signature that lambda.Start accepts.
func valid(handler any) bool {
	t := reflect.TypeOf(handler)
	if t == nil || t.Kind() != reflect.Func || t.NumIn() > 2 || t.NumOut() > 2 {
		return false
	}
	if t.NumOut() > 0 && !t.Out(t.NumOut()-1).Implements(reflect.TypeFor[error]()) {
		return false
	}
	if !takesContext(t) {
		return true
	}
	want := reflect.TypeFor[context.Context]()
	return t.In(0).Kind() == reflect.Interface && want.Implements(t.In(0)) && t.In(0).Implements(want)
}

func takesContext(t reflect.Type) bool {
	onlyContext := t.NumIn() == 1 && t.In(0).Kind() == reflect.Interface && t.In(0).NumMethod() > 0
	return t.NumIn() == 2 || onlyContext
}

// decoding holds the options that affect how an event is decoded.
type decoding struct{ useNumber, disallowUnknownFields bool }

// decodingOf reads the options of a handler from [lambda.NewHandlerWithOptions], which has no
// accessors. Applying the options to a second handler would register a SIGTERM callback twice.
func decodingOf(handler lambda.Handler) decoding {
	isSet := func(name string) bool {
		field := reflect.Indirect(reflect.ValueOf(handler)).FieldByName(name)
		return field.Kind() == reflect.Bool && field.Bool()
	}
	return decoding{isSet("jsonRequestUseNumber"), isSet("jsonRequestDisallowUnknownFields")}
}

// call calls a [valid] handler.
func (d decoding) call(ctx context.Context, handler reflect.Value, payload []byte) (response any, err error) {
	t := handler.Type()
	var args []reflect.Value
	if takesContext(t) {
		args = append(args, reflect.ValueOf(ctx))
	}
	if len(args) < t.NumIn() {
		decoder := json.NewDecoder(bytes.NewReader(payload))
		if d.useNumber {
			decoder.UseNumber()
		}
		if d.disallowUnknownFields {
			decoder.DisallowUnknownFields()
		}
		event := reflect.New(t.In(len(args)))
		if err := decoder.Decode(event.Interface()); err != nil {
			return nil, err
		}
		args = append(args, event.Elem())
	}
	results := handler.Call(args)
	if len(results) > 0 {
		err, _ = reflect.TypeAssert[error](results[len(results)-1])
	}
	if len(results) == 2 {
		response = results[0].Interface()
	}
	return response, err
}

// Encode returns the bytes of a response from [Drain], or nil if Lambda cannot encode the response.
func Encode(response any) []byte {
	switch response := response.(type) {
	case []byte:
		return response
	case *buffered:
		return response.body.Bytes()
	default:
		text, _ := json.Marshal(response) // Lambda reports the error
		return text
	}
}

// Drain reads and closes a response that Lambda would stream, and returns a response with the same
// bytes and content type. It returns any other response unchanged.
func Drain(response any) (any, error) {
	stream, ok := response.(io.Reader)
	if !ok {
		return response, nil
	}
	if text, err := json.Marshal(response); err == nil && !bytes.HasPrefix(text, []byte("{}")) {
		return response, nil // Lambda prefers a reader's JSON encoding
	}
	b := &buffered{contentType: "application/octet-stream"}
	if typed, ok := response.(interface{ ContentType() string }); ok {
		b.contentType = typed.ContentType()
	}
	if closer, ok := response.(io.Closer); ok {
		defer closer.Close()
	}
	_, err := b.body.ReadFrom(io.LimitReader(stream, maxStream+1))
	if err == nil && b.body.Len() > maxStream {
		err = errors.New("the streamed response exceeds Lambda's limit of 200 MB")
	}
	return b, err
}

const maxStream = 200 << 20

// buffered is a stream in memory. It has no exported fields, so Lambda does not encode it as JSON.
type buffered struct {
	body        bytes.Buffer
	contentType string
}

func (b *buffered) Read(p []byte) (int, error) { return b.body.Read(p) }

// ContentType returns the content type of the original stream.
func (b *buffered) ContentType() string { return b.contentType }
