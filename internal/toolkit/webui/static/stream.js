// The server's stream of views. See stream.go.

/** watch opens the stream, which reconnects by itself unless the server rejects it.
 * @template View
 * @param {(view: View) => void} update
 * @param {() => void} lost called after each failure to reach the server */
export function watch(update, lost) {
  const stream = new EventSource("watch");
  let polls = false; // the server ends this response, so that other requests can use the connection
  stream.onmessage = ({ data }) => update(JSON.parse(data));
  stream.addEventListener("poll", () => { polls = true; });
  stream.onerror = () => {
    if (!polls) lost();
    polls = false;
  };
  return stream;
}
