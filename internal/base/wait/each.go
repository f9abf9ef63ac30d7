package wait

import "sync"

// Each calls f for every item. The limit is the maximum number of concurrent calls. It returns
// the results in the order of the items after all calls have ended.
func Each[T, R any](items []T, limit int, f func(int, T) R) []R {
	results := make([]R, len(items))
	slots := make(chan struct{}, limit)
	var calls sync.WaitGroup
	for i, item := range items {
		slots <- struct{}{}
		calls.Go(func() {
			defer func() { <-slots }()
			results[i] = f(i, item)
		})
	}
	calls.Wait()
	return results
}
