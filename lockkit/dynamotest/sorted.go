package dynamotest

import (
	"iter"
	"slices"
	"sort"
)

// maxChunk limits the elements that one insertion or deletion moves.
const maxChunk = 256

// sortedList is a list that its caller keeps in order. It is stored in chunks, so that a change
// to a long list moves few elements. The zero value is an empty list.
type sortedList[T any] struct {
	chunks [][]T // no chunk is empty
}

// position identifies an element of a sortedList until the list changes. The position after the
// last element is {len(chunks), 0}.
type position struct{ chunk, offset int }

func (p position) before(q position) bool {
	earlierInChunk := p.chunk == q.chunk && p.offset < q.offset
	return p.chunk < q.chunk || earlierInChunk
}

func (l *sortedList[T]) end() position { return position{chunk: len(l.chunks)} }

// search returns the position of the first element for which reached is true. The function must
// also be true for all later elements.
func (l *sortedList[T]) search(reached func(T) bool) (p position) {
	p.chunk = sort.Search(len(l.chunks), func(i int) bool { return reached(l.chunks[i][len(l.chunks[i])-1]) })
	if p != l.end() {
		chunk := l.chunks[p.chunk]
		p.offset = sort.Search(len(chunk), func(i int) bool { return reached(chunk[i]) })
	}
	return p
}

func (l *sortedList[T]) at(p position) *T { return &l.chunks[p.chunk][p.offset] }

// insert adds an element before p.
func (l *sortedList[T]) insert(p position, element T) {
	if len(l.chunks) == 0 {
		l.chunks = [][]T{{element}}
		return
	}
	if p == l.end() {
		p = position{p.chunk - 1, len(l.chunks[p.chunk-1])}
	}
	chunk := slices.Insert(l.chunks[p.chunk], p.offset, element)
	l.chunks[p.chunk] = chunk
	if len(chunk) > maxChunk {
		half := len(chunk) / 2
		l.chunks = slices.Replace(l.chunks, p.chunk, p.chunk+1, slices.Clone(chunk[:half]), slices.Clone(chunk[half:]))
	}
}

func (l *sortedList[T]) delete(p position) {
	l.chunks[p.chunk] = slices.Delete(l.chunks[p.chunk], p.offset, p.offset+1)
	if len(l.chunks[p.chunk]) == 0 {
		l.chunks = slices.Delete(l.chunks, p.chunk, p.chunk+1)
	}
}

// between yields the elements in the half-open range [from, to), in reverse order if backward
// is true.
func (l *sortedList[T]) between(from, to position, backward bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		for from, to := from, to; from.before(to); {
			p := from
			if backward {
				to = l.previous(to)
				p = to
			} else {
				from = l.next(from)
			}
			if !yield(*l.at(p)) {
				return
			}
		}
	}
}

func (l *sortedList[T]) next(p position) position {
	if p.offset == len(l.chunks[p.chunk])-1 {
		return position{chunk: p.chunk + 1}
	}
	return position{p.chunk, p.offset + 1}
}

func (l *sortedList[T]) previous(p position) position {
	if p.offset == 0 {
		return position{p.chunk - 1, len(l.chunks[p.chunk-1]) - 1}
	}
	return position{p.chunk, p.offset - 1}
}
