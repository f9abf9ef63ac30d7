package app;

import com.amazonaws.services.lambda.runtime.Context;
import com.amazonaws.services.lambda.runtime.RequestHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;

/** An ordinary Lambda handler that does not use solotick. */
public class Handler implements RequestHandler<Map<String, Object>, Map<String, Object>> {
  private static long now() {
    return System.currentTimeMillis() * 1_000_000;
  }

  @Override
  public Map<String, Object> handleRequest(Map<String, Object> event, Context context) {
    System.out.println("handler started: " + event.get("do"));
    try {
      switch (String.valueOf(event.get("do"))) {
        case "fail":
          throw new IllegalStateException("no such customer");
        case "sleep":
          Thread.sleep(3_600_000);
          break;
        case "mark":
          new ProcessBuilder("setsid", System.getenv("MARKER"), "marks", "grandchild").inheritIO().start();
          for (; ; Thread.sleep(2)) {
            Files.writeString(Path.of(System.getenv("MARKS"), "child"), now() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
          }
        default:
      }
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
    return Map.of("event", event, "at", now(), "pid", ProcessHandle.current().pid(), "left", context.getRemainingTimeInMillis());
  }
}
