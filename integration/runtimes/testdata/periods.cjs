// Checks Calendar against a file of cases, and checks each with a FakeRun.
"use strict";

const assert = require("node:assert/strict");
const { readFileSync } = require("node:fs");
const { Calendar, FakeRun, RetryAfter, Skip } = require("solotick");

function checkCases(file) {
  const time = (text) => text && new Date(text);
  const format = (date) => date.toISOString().replace(".000", "");

  for (const c of JSON.parse(readFileSync(file, "utf8"))) {
    const calendar = new Calendar(c);
    const run = new FakeRun({ since: time(c.since), tick: time(c.tick) });
    if (c.error) assert.throws(() => calendar.ended(run), (error) => error.message.includes(c.error), c.name);
    else if (c.count) assert.equal(calendar.ended(run).length, c.count, c.name);
    else assert.deepEqual({ ...c, periods: calendar.ended(run).map((p) => [p.key, format(p.start), format(p.end)]) }, c);
  }
}

const days = new Calendar({ unit: "day", timeZone: "Europe/Berlin", first: "2026-06-01" });
const tick = new Date("2026-06-04T02:00:00Z");

async function checkEach(prefix, options) {
  const calls = [];
  const handle = async (day) => {
    calls.push(day.key);
    if (calls.length === 2) throw new RetryAfter(60);
    if (calls.length === 3) throw new Skip("no data");
  };

  const run = new FakeRun({ tick, ...options });
  assert.equal(await days.each(run, handle), false);
  assert.equal(await days.each(run, handle), true);
  assert.deepEqual(calls, ["2026-06-01", "2026-06-02", "2026-06-02", "2026-06-03"]);
  assert.deepEqual([...run.skipped], [[`${prefix}2026-06-02`, "no data"]]);
}

// A commit before the last period would lose the later periods.
async function checkCommit() {
  let run = new FakeRun({ tick });
  const commit = () => run.commit();
  const ignore = () => commit().catch(() => {});
  const skip = () => commit().catch(() => Promise.reject(new Skip("not stored")));

  for (const handle of [commit, ignore, skip]) {
    await assert.rejects(days.each(run, handle), /later periods/);
    assert.equal(run.committed, false);
    assert.equal(run.skipped.size, 0);

    await run.commit(); // ends the loop early
    assert.equal(run.committed, true);
    run = new FakeRun({ tick });
  }

  assert.equal(await days.each(run, () => {}), true);
  await run.commit();

  run = new FakeRun({ tick });
  await assert.rejects(days.each(run, (day) => day.key === "2026-06-03" && run.commit()), /after a commit/);
  assert.equal(run.committed, true);
}

(async () => {
  checkCases(process.argv[2]);
  await checkCommit();
  await checkEach("");
  await checkEach("final/", { partitions: 4, final: true });
  await assert.rejects(days.each(new FakeRun({ tick, partitions: 4 }), assert.fail), /use ended/);
  assert.throws(() => new Calendar({ unit: "day", timeZone: "UTC" }).ended(new FakeRun({ tick })), /invalid first day undefined/);
  assert.throws(() => new Calendar({ unit: "day", first: "2026-06-01" }).ended(new FakeRun({ tick })), /invalid time zone undefined/);
  assert.throws(() => days.ended(new FakeRun({ tick: new Date("tomorrow") })), /invalid Date/);
  console.log("passed");
})();
