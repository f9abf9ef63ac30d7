// A handler that retries an unfinished loop, like yielding.py.
const { appendFileSync, existsSync, writeFileSync } = require("node:fs");
const { Calendar, current, RetryAfter } = require("solotick");

const { ATTEMPTS, LOOP, OUTPUT } = process.env;
const waited = `${OUTPUT}.waited`;

function write(row) {
  if (row === 2 && !existsSync(waited)) {
    writeFileSync(waited, "");
    throw new RetryAfter(60);
  }
  appendFileSync(OUTPUT, String(row));
  return [];
}

function loop(run) {
  if (LOOP === "pages") return run.pages((row = 0) => [write(row), row < 2 ? row + 1 : null]);
  if (LOOP === "items") {
    return run.items({ list: (after) => [[..."012"].filter((key) => key > after), false], key: String, handle: (key) => write(Number(key)) });
  }
  const hours = new Calendar({ unit: "hour", timeZone: "UTC", first: "2000-01-01T00" });
  return hours.each(run, (hour) => write(hour.start.getUTCHours() - run.since.getUTCHours()));
}

async function handler() {
  for (let attempt = 0; attempt < Number(ATTEMPTS); attempt++) {
    const run = await current();
    if (!run.cursor) writeFileSync(OUTPUT, "");
    if (await loop(run)) return;
  }
}

handler();
