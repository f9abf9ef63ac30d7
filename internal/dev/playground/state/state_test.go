package state

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/lockkit/locktest"
)

func content(db *locktest.DB) (all []string) {
	for e := range db.Keep(nil) {
		all = append(all, string(e))
	}
	slices.Sort(all)
	return all
}

func mustOpen(t *testing.T, dir string) *Store {
	t.Helper()
	s, err := Open(dir, locktest.New(), false)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// newSavedStore returns a store that journals changes to one table.
func newSavedStore(t *testing.T, dir string) *Store {
	t.Helper()
	s := mustOpen(t, dir)
	if err := locktest.CreateTable(t.Context(), s.db.Client(), "stock", "sku", ""); err != nil {
		t.Fatal(err)
	}
	if err := s.Save(func(err error) { t.Error(err) }); err != nil {
		t.Fatal(err)
	}
	return s
}

func item(sku string, n int) map[string]types.AttributeValue {
	return map[string]types.AttributeValue{"sku": &types.AttributeValueMemberS{Value: sku}, "n": &types.AttributeValueMemberN{Value: strconv.Itoa(n)}}
}

func countOf(db *locktest.DB, sku string) int {
	key := item(sku, 0)
	delete(key, "n")
	n, _ := db.Item("stock", key)["n"].(*types.AttributeValueMemberN)
	if n == nil {
		return 0
	}
	count, _ := strconv.Atoi(n.Value)
	return count
}

// mustLoad returns a store loaded from the given file contents.
func mustLoad(t *testing.T, file []byte) *Store {
	t.Helper()
	s := &Store{db: locktest.New()}
	if err := s.load(bytes.NewReader(file)); err != nil {
		t.Fatalf("%v in %s", err, file)
	}
	return s
}

func TestTablesPersistAcrossRestarts(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "acme")
	first := newSavedStore(t, dir)
	if first.Loaded {
		t.Error("a new store reports Loaded")
	}
	first.Tables["stock"] = Table{Key: "sku (S)"}
	if err := first.rewrite(); err != nil {
		t.Fatal(err)
	}
	if err := first.db.Put("stock", item("a", 1)); err != nil {
		t.Fatal(err)
	}
	if err := first.SetAddress("http://127.0.0.1:7"); err != nil {
		t.Fatal(err)
	}
	_, err := Open(dir, locktest.New(), false)
	if used, is := errors.AsType[*InUseError](err); !is || used.At != "http://127.0.0.1:7" {
		t.Errorf("concurrent Open: %v", err)
	}
	want := content(first.db)
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}

	second := mustOpen(t, dir)
	if got := content(second.db); !second.Loaded || !reflect.DeepEqual(got, want) || !second.Since.Equal(first.Since) || second.Tables["stock"].Key != "sku (S)" {
		t.Errorf("%+v with %s", second.Header, got)
	}
	if err := second.Close(); err != nil {
		t.Fatal(err)
	}

	// A fresh Open must not destroy the saved tables before Save is called.
	fresh, err := Open(dir, locktest.New(), true)
	if err != nil || fresh.Loaded || content(fresh.db) != nil {
		t.Fatalf("fresh Open: %v, %+v", err, fresh)
	}
	if err := fresh.Close(); err != nil {
		t.Fatal(err)
	}
	third := mustOpen(t, dir)
	if got := content(third.db); !reflect.DeepEqual(got, want) {
		t.Errorf("saved tables = %s", got)
	}
	if err := third.Close(); err != nil {
		t.Fatal(err)
	}
}

// A file truncated at any byte yields every complete transaction and no partial transaction.
func TestLoadTruncatedFile(t *testing.T) {
	dir := t.TempDir()
	s := newSavedStore(t, dir)
	const transactions = 4
	for n := 1; n <= transactions; n++ {
		put := func(sku string) types.TransactWriteItem {
			return types.TransactWriteItem{Put: &types.Put{TableName: aws.String("stock"), Item: item(sku, n)}}
		}
		_, err := s.db.Client().TransactWriteItems(t.Context(), &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{put("a"), put("b\n")}})
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	file, err := os.ReadFile(s.path())
	if err != nil {
		t.Fatal(err)
	}
	for cut := range len(file) + 1 {
		rest := mustLoad(t, file[:cut])
		lines := bytes.Count(file[:cut], []byte("\n"))
		want := max(0, lines-2) // the first two lines are the header and the table definition
		if a, b := countOf(rest.db, "a"), countOf(rest.db, "b\n"); a != want || b != want || rest.Loaded != (lines > 0) {
			t.Fatalf("cut after %d of %d bytes: %d and %d, want %d", cut, len(file), a, b, want)
		}
	}
	if last := countOf(mustLoad(t, file).db, "a"); last != transactions {
		t.Errorf("count in the complete file = %d", last)
	}
}

// The file always contains every acknowledged write, even during compaction.
func TestFileContainsAcknowledgedWrites(t *testing.T) {
	s := newSavedStore(t, t.TempDir())
	var writers sync.WaitGroup
	var acknowledged [5]atomic.Int64
	for w := range acknowledged {
		writers.Go(func() {
			for n := 1; n <= 50; n++ {
				_, err := s.db.Client().PutItem(t.Context(), &dynamodb.PutItemInput{TableName: aws.String("stock"), Item: item(fmt.Sprint(w), n)})
				if err != nil {
					t.Error(err)
					return
				}
				acknowledged[w].Store(int64(n))
			}
		})
	}
	done := make(chan struct{})
	go func() { writers.Wait(); close(done) }()
	for over := false; !over; {
		select {
		case <-done:
			over = true
		default:
		}
		var before [len(acknowledged)]int
		for w := range acknowledged {
			before[w] = int(acknowledged[w].Load())
		}
		file, err := os.ReadFile(s.path())
		if err != nil {
			t.Fatal(err)
		}
		now := mustLoad(t, file)
		for w, n := range before {
			if got := countOf(now.db, fmt.Sprint(w)); got < n {
				t.Fatalf("saved count is %d for writer %d, but %d was acknowledged", got, w, n)
			}
		}
		if err := s.rewrite(); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

func TestCompactBoundsFileSize(t *testing.T) {
	s := newSavedStore(t, t.TempDir())
	long := item("a", 1)
	long["text"] = &types.AttributeValueMemberS{Value: strings.Repeat("x", 300<<10)}
	most := int64(0)
	for n := range 40 {
		long["n"] = &types.AttributeValueMemberN{Value: strconv.Itoa(n)}
		if err := errors.Join(s.db.Put("stock", long), s.Compact()); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(s.path())
		if err != nil {
			t.Fatal(err)
		}
		most = max(most, info.Size())
	}
	if most > minSize+1<<20 || most < minSize/2 {
		t.Errorf("the file grew to %d bytes", most)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
	s.current[0].size = minSize + 1
	if err := s.Compact(); err != nil || s.current[0].size != minSize+1 {
		t.Errorf("the file was written after Close: %v", err)
	}
}

// Requests succeed while the disk is full, and saving recovers afterward.
func TestCompactRecoversFromWriteError(t *testing.T) {
	dir := t.TempDir()
	s := newSavedStore(t, dir)
	reports := 0
	s.current[0].onError = func(error) { reports++ }
	s.current[0].file.Close()
	for n := range 3 {
		if err := s.db.Put("stock", item("a", n)); err != nil {
			t.Fatal(err)
		}
	}
	if reports != 1 {
		t.Errorf("onError was called %d times, want 1", reports)
	}
	if err := s.Compact(); err != nil {
		t.Error(err)
	}
	if err := errors.Join(s.db.Put("stock", item("a", 7)), s.Close()); err != nil {
		t.Fatal(err)
	}
	again := mustOpen(t, dir)
	defer again.Close()
	if n := countOf(again.db, "a"); n != 7 {
		t.Errorf("saved count = %d", n)
	}
}

func TestOpenRejectsDamagedFile(t *testing.T) {
	for text, want := range map[string]string{
		"dog\n":                     "line 1: invalid character",
		"{\"solotick_tables\":9}\n": "format 9, but this version reads only format 1",
		"{\"solotick_tables\":1}\n{\"BatchWriteItem\":{\"stock\":[]}}\nx\n{}\n": "line 3: ",
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "tables.jsonl"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		for range 2 { // a failed Open leaves the file unchanged
			if _, err := Open(dir, locktest.New(), false); err == nil || !strings.Contains(err.Error(), want) || !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "--fresh") {
				t.Errorf("%q: %v", text, err)
			}
		}
		s, err := Open(dir, locktest.New(), true)
		if err == nil {
			err = errors.Join(s.Save(nil), s.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := mustOpen(t, dir).Close(); err != nil {
			t.Error(err)
		}
	}
}

// FuzzLoad checks that any file that loads successfully can be saved and loaded again.
func FuzzLoad(f *testing.F) {
	f.Add([]byte("{\"solotick_tables\":1}\n{\"CreateTable\":{\"TableName\":\"stock\",\"AttributeDefinitions\":[{\"AttributeName\":\"sku\",\"AttributeType\":\"S\"}],\"KeySchema\":[{\"AttributeName\":\"sku\",\"KeyType\":\"HASH\"}],\"BillingMode\":\"PAY_PER_REQUEST\"}}\n{\"BatchWriteItem\":{\"stock\":[{\"PutRequest\":{\"Item\":{\"sku\":{\"S\":\"a\"},\"n\":{\"N\":\"1e3\"}}}}]}}\n{\"BatchWriteItem\":{\"stock\":[{\"DeleteRequest\":{\"Key\":{\"sku\":{\"S\":\"a\"}}}}]}}\n{\"DeleteTable\":{\"TableName\":\"stock\"}}\n"))
	f.Add([]byte("{\"solotick_tables\":1}\n{\"CreateTable\":null}\n{\"BatchWriteItem\":{\"a\":[{}]}}\n"))
	f.Fuzz(func(t *testing.T, file []byte) {
		s := &Store{db: locktest.New()}
		if s.load(bytes.NewReader(file)) != nil {
			return
		}
		again := locktest.New()
		for entry := range s.db.Keep(nil) {
			if err := again.Replay(entry); err != nil {
				t.Errorf("%s: %v", entry, err)
			}
		}
		if got, want := content(again), content(s.db); !reflect.DeepEqual(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}
