package conformance

import (
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
)

// large holds numbers that a float64 cannot represent. The last is the largest token that can
// still be incremented.
var large = []string{"9007199254740993", "9223372036854775806"}

func exactNumbers(ctx context.Context, b *checker) {
	for _, v := range append(large, "99999999999999999999999999999999999999", "-0.00000000000000000000000000000000000001") {
		b.put(ctx, with(b.key(v), item{"v": n(v)}))
		b.wantStored(ctx, "the item", b.key(v), with(b.key(v), item{"v": n(v)}))
	}
}

func arithmetic(ctx context.Context, b *checker) {
	raise := func(base string) expression {
		return expression{
			update: "SET #f = if_not_exists(#f, :base) + :one", names: map[string]string{"#f": "fence"},
			values: item{":base": n(base), ":one": n("1")},
		}
	}

	for suffix, c := range map[string]struct{ base, first, second string }{
		"time":    {"1796000000000", "1796000000001", "1796000000002"},
		"float":   {"9007199254740992", "9007199254740993", "9007199254740994"},
		"largest": {"9223372036854775805", "9223372036854775806", "9223372036854775807"},
	} {
		key := b.key(suffix)
		for _, want := range []string{c.first, c.second} {
			err := b.update(ctx, key, raise(c.base))
			b.ok("UpdateItem", err)
			b.wantStored(ctx, "the item", key, with(key, item{"fence": n(want)}))
		}
	}

	// Package singleton uses nested if_not_exists calls to copy the run attribute to prev, and to
	// leave prev unchanged if run is missing.
	nested := expression{
		update: "SET #prev = if_not_exists(#run, if_not_exists(#prev, :none)), #run = :run", names: map[string]string{"#run": "run", "#prev": "prev"},
		values: item{":none": s("none"), ":run": s("one")},
	}
	for _, want := range []item{{"prev": s("none"), "run": s("one")}, {"prev": s("one"), "run": s("two")}} {
		err := b.update(ctx, b.key("nested"), nested)
		b.ok("nested if_not_exists", err)
		b.wantStored(ctx, "the item", b.key("nested"), with(b.key("nested"), want))
		nested.values = item{":none": s("none"), ":run": s("two")}
	}
}

// wantCondition evaluates a condition with a no-op update and compares the result with want.
func (b *checker) wantCondition(ctx context.Context, key item, condition string, names map[string]string, values item, want bool) {
	e := expression{condition: condition, names: names, values: values}
	err := b.update(ctx, key, e)
	if want {
		b.ok(condition, err)
	} else {
		b.wantCode(condition, err, conditionFailed)
	}
}

func compareNumbers(ctx context.Context, b *checker) {
	for _, v := range large {
		less := v[:len(v)-1] + string(v[len(v)-1]-1)
		b.put(ctx, with(b.key(v), item{"v": n(v)}))
		for condition, want := range map[string]bool{"#v = :v": false, "#v > :v": true, "#v < :v": false, "#v <= :v": false, "#v <> :v": true} {
			b.wantCondition(ctx, b.key(v), condition, map[string]string{"#v": "v"}, item{":v": n(less)}, want)
		}
	}
	b.put(ctx, with(b.key("ten"), item{"v": n("10"), "s": s("10")}))
	b.wantCondition(ctx, b.key("ten"), "#v > :v", map[string]string{"#v": "v"}, item{":v": n("9")}, true)
	b.wantCondition(ctx, b.key("ten"), "#s = :v", map[string]string{"#s": "s"}, item{":v": n("10")}, false)
	b.wantCondition(ctx, b.key("ten"), "#gone < :v", map[string]string{"#gone": "gone"}, item{":v": n("9")}, false)
}

func reservedWords(ctx context.Context, b *checker) {
	e := expression{names: map[string]string{}, values: item{}}
	want := b.key("")
	for _, word := range []string{"owner", "token", "ttl", "at", "until", "run", "prev", "tick", "step", "cursor", "stop", "status", "_type"} {
		if e.update == "" {
			e.update = "SET "
		} else {
			e.update += ", "
		}
		e.update += "#" + word + " = :" + word
		e.names["#"+word] = word
		e.values[":"+word] = s(word)
		want[word] = s(word)
	}
	err := b.update(ctx, b.key(""), e)
	b.ok("aliased reserved words", err)
	b.wantStored(ctx, "the item", b.key(""), want)
	err = b.update(ctx, b.key(""), expression{update: "SET token = :v", values: item{":v": s("x")}})
	b.wantCode("a reserved word without an alias", err, invalid)
}

// precedence checks that NOT binds tighter than AND, and AND tighter than OR.
func precedence(ctx context.Context, b *checker) {
	b.put(ctx, with(b.key(""), item{"v": n("1")}))
	names, values := map[string]string{"#v": "v"}, item{":one": n("1"), ":two": n("2")}
	b.wantCondition(ctx, b.key(""), "#v = :one OR #v = :one AND #v = :two", names, values, true)
	b.wantCondition(ctx, b.key(""), "(#v = :one OR #v = :one) AND #v = :two", names, values, false)
	b.wantCondition(ctx, b.key(""), "NOT #v = :two AND #v = :one", names, values, true)
	b.wantCondition(ctx, b.key(""), "NOT (#v = :two OR #v = :one)", names, values, false)
	// Every acquisition uses a condition of this form.
	b.wantCondition(ctx, b.key("new"), "attribute_not_exists(#v) OR #v = :one AND #v = :two", names, values, true)
}

func manyOperands(ctx context.Context, b *checker) {
	const operands = 95
	var list []string
	values := item{}
	for i := range operands {
		p := fmt.Sprintf(":v%02d", i)
		list = append(list, p)
		values[p] = s(fmt.Sprint("version-", i))
	}
	condition := "#v IN (" + strings.Join(list, ", ") + ")"
	for version, want := range map[string]bool{"version-0": true, "version-94": true, "version-95": false} {
		b.put(ctx, with(b.key(version), item{"v": s(version)}))
		b.wantCondition(ctx, b.key(version), condition, map[string]string{"#v": "v"}, values, want)
	}
}

func nestedPaths(ctx context.Context, b *checker) {
	b.put(ctx, with(b.key(""), item{"owner": s("a"), "until": m(item{"owner": s("a"), "ms": n("5")})}))
	names := map[string]string{"#u": "until", "#o": "owner"}
	b.wantCondition(ctx, b.key(""), "#u.#o = :o", names, item{":o": s("a")}, true)
	b.wantCondition(ctx, b.key(""), "#u.#o = :o", names, item{":o": s("b")}, false)
	b.wantCondition(ctx, b.key(""), "#u.#o = #o", names, nil, true)
	b.wantCondition(ctx, b.key("none"), "attribute_exists(#u.#o)", names, nil, false)
	b.wantCondition(ctx, b.key(""), "attribute_type(#u, :m)", map[string]string{"#u": "until"}, item{":m": s("M")}, true)
}

func removal(ctx context.Context, b *checker) {
	b.put(ctx, with(b.key(""), item{"owner": s("a"), "at": m(item{"ms": n("5")}), "v": s("stays")}))
	remove := expression{update: "SET #v = #v REMOVE #o, #a, #never", names: map[string]string{"#o": "owner", "#a": "at", "#never": "never", "#v": "v"}}
	for range 2 { // the second pass removes missing attributes
		err := b.update(ctx, b.key(""), remove)
		b.ok("REMOVE", err)
		b.wantStored(ctx, "the item", b.key(""), with(b.key(""), item{"v": s("stays")}))
	}
	_, err := b.client.DeleteItem(ctx, deleteOf(b.table, b.key("")))
	b.ok("DeleteItem", err)
	b.wantStored(ctx, "the deleted item", b.key(""), nil)
	_, err = b.client.DeleteItem(ctx, deleteOf(b.table, b.key("")))
	b.ok("DeleteItem of a missing item", err)
}

func keySizes(ctx context.Context, b *checker) {
	key := func(partition, sort int) item {
		return item{"pk": s(b.id + strings.Repeat("p", partition-len(b.id))), "sk": s(strings.Repeat("s", sort))}
	}
	write := func(key item) error {
		return b.update(ctx, key, create)
	}
	b.ok("keys of 2048 and 1024 bytes", write(key(2048, 1024)))
	b.wantCode("a partition key of 2049 bytes", write(key(2049, 1)), invalid)
	b.wantCode("a sort key of 1025 bytes", write(key(100, 1025)), invalid)
	b.wantCode("an empty key", write(item{"pk": s(""), "sk": s("x")}), invalid)
	b.wantCode("a key of the wrong type", write(item{"pk": n("1"), "sk": s("x")}), invalid)
	b.wantCode("a missing sort key", write(item{"pk": s(b.id)}), invalid)
}

func itemSizes(ctx context.Context, b *checker) {
	const most = 400 << 10
	frame := len("pk") + len(b.id) + len("sk") + len("x") + len("v")
	fits := with(b.key(""), item{"v": s(strings.Repeat("v", most-frame))})
	b.put(ctx, fits)
	err := b.update(ctx, b.key(""), expression{
		update: "SET #w = :w", names: map[string]string{"#w": "w"}, values: item{":w": s("w")},
	})
	b.wantCode("an update to more than 400 KB", err, invalid)
	_, err = b.client.PutItem(ctx, &dynamodb.PutItemInput{TableName: &b.table, Item: with(fits, item{"w": s("w")})})
	b.wantCode("a put of more than 400 KB", err, invalid)
	if got := b.get(ctx, b.key("")); len(got) != 3 {
		b.errorf("the item has %d attributes after the rejected writes, want 3", len(got))
	}
}

// wantInvalid checks that each invalid update is rejected and writes nothing.
func (b *checker) wantInvalid(ctx context.Context, updates map[string]expression) {
	for what, e := range updates {
		err := b.update(ctx, b.key(""), e)
		b.wantCode(what, err, invalid)
	}
	b.wantStored(ctx, "the item that was never written", b.key(""), nil)
}

func placeholders(ctx context.Context, b *checker) {
	names, values := map[string]string{"#v": "v"}, item{":v": s("x")}
	b.wantInvalid(ctx, map[string]expression{
		"a name that is not used":     {update: "SET #v = :v", names: map[string]string{"#v": "v", "#w": "w"}, values: values},
		"a value that is not used":    {update: "SET #v = :v", names: names, values: item{":v": s("x"), ":w": s("x")}},
		"a name that is not defined":  {update: "SET #w = :v", values: values},
		"a value that is not defined": {update: "SET #v = :w", names: names},
	})
}

func invalidExpressions(ctx context.Context, b *checker) {
	names, values := map[string]string{"#v": "v"}, item{":v": s("x")}
	b.wantInvalid(ctx, map[string]expression{
		"an attribute that is set twice":    {update: "SET #v = :v, #v = :v", names: names, values: values},
		"an attribute set and removed":      {update: "SET #v = :v REMOVE #v", names: names, values: values},
		"an update of a key attribute":      {update: "SET #v = :v", names: map[string]string{"#v": "pk"}, values: values},
		"a sum of non-numbers":              {update: "SET #v = :v + :v", names: names, values: values},
		"a truncated update expression":     {update: "SET #v = ", names: names},
		"a truncated condition":             {update: "SET #v = :v", condition: "#v =", names: names, values: values},
		"a function that does not exist":    {update: "SET #v = :v", condition: "attribute_missing(#v)", names: names, values: values},
		"a condition without an expression": {update: "SET #v = :v", condition: "()", names: names, values: values},
	})
}
