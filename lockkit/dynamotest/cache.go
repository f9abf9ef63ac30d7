package dynamotest

import "sync"

// maxCached limits the size of a cache. Applications repeat few expressions and reads, but fuzz
// tests generate an unlimited number.
const maxCached = 1000

// cache keeps the results of a parser. Requests share the values, and must not modify them.
type cache[K comparable, V any] struct {
	mu     sync.Mutex
	values map[K]V
}

// get returns the cached value for a key, or else the result of parse. It does not cache errors.
func (c *cache[K, V]) get(key K, parse func() (V, error)) (V, error) {
	c.mu.Lock()
	v, ok := c.values[key]
	c.mu.Unlock()
	if ok {
		return v, nil
	}
	v, err := parse()
	if err != nil {
		return v, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.values == nil || len(c.values) >= maxCached {
		c.values = make(map[K]V)
	}
	c.values[key] = v
	return v, nil
}
