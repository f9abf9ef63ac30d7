package accounttest

import (
	"io"
	"net/http"
	"time"

	"github.com/aws/smithy-go/encoding/cbor"
)

// getMetricData serves the first query of a request to CloudWatch from [Account.Metrics].
func (a *Account) getMetricData(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // an incomplete body does not decode
	in, err := cbor.Decode(body)
	queries, _ := field(in, "MetricDataQueries").(cbor.List)
	if err != nil || len(queries) == 0 {
		reject(w, http.StatusBadRequest, "InvalidParameterValue", "")
		return
	}
	from, _ := cbor.AsTime(field(in, "StartTime"))
	to, _ := cbor.AsTime(field(in, "EndTime"))
	metric := field(field(queries[0], "MetricStat"), "Metric")
	namespace, _ := field(metric, "Namespace").(cbor.String)
	name, _ := field(metric, "MetricName").(cbor.String)
	var times, values cbor.List
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, at := range a.Metrics[string(namespace+" "+name)] {
		at = at.Truncate(time.Minute)
		if !at.Before(from) && at.Before(to) {
			times = append(times, &cbor.Tag{ID: 1, Value: cbor.Float64(at.Unix())})
			values = append(values, cbor.Float64(1))
		}
	}
	w.Header().Set("Smithy-Protocol", "rpc-v2-cbor")
	w.Header().Set("Content-Type", "application/cbor")
	_, _ = w.Write(cbor.Encode(cbor.Map{"MetricDataResults": cbor.List{cbor.Map{"Timestamps": times, "Values": values}}})) // fails if the client is gone
}

func field(v cbor.Value, name string) cbor.Value {
	m, _ := v.(cbor.Map)
	return m[name]
}
