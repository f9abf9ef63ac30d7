// Usage: dropped.cjs SEED [minified]. Checks the warning about a dropped loop result. Only the handlers named
// warns* may cause it. A minifier can hide their mistake, but must not create one.
"use strict";

const assert = require("node:assert");
const { mkdtempSync, readFileSync, rmSync, writeFileSync } = require("node:fs");
const { tmpdir } = require("node:os");
const { Calendar, current, FakeRun } = require("solotick");
const { tokenize } = require("solotick/tokens.js");

const page = () => [[], undefined];
const work = (...values) => void (globalThis.worked = values); // a minifier must keep the call
const settle = () => new Promise(setImmediate); // a fake loop needs no I/O
const days = new Calendar({ unit: "day", timeZone: "UTC", first: "2026-01-01" });
const tick = new Date("2026-01-03");

const bundles = mkdtempSync(`${tmpdir()}/bundles-`);
process.on("exit", () => rmSync(bundles, { recursive: true }));

/** Returns a handler that has 2.5 MB of dependencies on each side. */
function bundled(name, statements) {
  const dependencies = `var text = "${"x".repeat(1000)}";\n`.repeat(2500);
  const handler = `async function handler(run) {\n  const page = () => [[], undefined];\n  ${statements}\n}\n`;
  writeFileSync(`${bundles}/${name}.cjs`, `${dependencies}${handler}${dependencies}module.exports = handler;`);
  return require(`${bundles}/${name}.cjs`);
}

const handlers = {
  warnsInLargeBundle: bundled("warns", "await run.pages(page);\n  page();"),
  endsWithLoopInLargeBundle: bundled("ends", "await run.pages(page);"),
  async warnsAfterItems(run) {
    await run.items({
      list: () => [[")", "é", '}"', `}${`)${{ a: 1 }.a}`}'`], false], // )
      key: (item) => `${item})`.replace(/[/)`]\)/, "") + 4 / 2 + ")" + 4 / 2,
      async handle() { await work(); /* } */ },
    });
    // a comment
    work();
  },
  async warnsAfterEach(run) {
    await days.each(run, work);
    work();
  },
  async warnsAfterAnotherEach(run) {
    await days.each(run, work);
    work();
  },
  async checksResultOfEach(run) {
    if (!(await days.each(run, work))) return;
    work();
  },
  async warnsWithoutSemicolons() {
    work()
    await (await current())
      .pages(page)
    await work()
  },
  async warnsAfterBlock(run) {
    if (!run.final) {
      await run.pages(page);
    } else if (run.tick) {
      return;
    }
    work();
  },
  async warnsAfterStatementWithoutBraces(run) {
    if (!run.final) await run.pages(page);
    else return;
    work();
  },
  async warnsAfterTry(run) {
    try {
      await run.pages(page);
    } catch (error) {
      return error;
    } finally {
      work();
    }
    work();
  },
  async warnsAfterRetries(run) {
    for (let i = 0; i < 3; i++) {
      await run.pages(page);
      break;
    }
    work();
  },
  async warnsAfterSwitch(run) {
    switch (run.final) {
      case false: {
        await run.pages(page);
        break;
      }
    }
    work();
  },
  async warnsInCase(run) {
    switch (run.final) {
      case false:
        await run.pages(page);
        work();
    }
  },
  async warnsAfterCatchMethod(run) {
    await run.pages(page).catch(work);
    work();
  },
  async warnsInReturn(run) {
    await run.pages(page);
    return { deleted: work() };
  },
  async warnsIfMinified(r){work(),await r.pages(page),work()},
  async warnsInMinifiedReturn(r){return await r.pages(page),work()},
  async warnsAfterFallThrough(run) {
    switch (run.final) {
      case false:
        await run.pages(page);
      default:
        work();
    }
  },
  async warnsAfterBreakInBranch(run) {
    switch (run.final) {
      case false:
        if (run.tick) {
          await run.pages(page);
          break;
        }
        return;
    }
    work();
  },
  async warnsOfNegatedPromise(run) {
    if (!run.pages(page)) return;
    await settle();
  },
  async warnsOfNegatedPromiseOfCurrent() {
    if (!(await current()).pages(page)) return;
    await settle();
  },
  async warnsOfNegatedPromiseOfEach(run) {
    if (!days.each(run, work)) return;
    await settle();
  },
  async warnsOfPromiseAsCondition(run) {
    if (run.pages(page)) await settle();
  },
  async negatesAwaitedResult() {
    if (!await (await current()).pages(page)) return;
    work();
  },
  async testsAwaitedResult() {
    if (await (await current()).pages(page)) work();
  },
  async negatesMemberOfPromise(run) {
    if (!run.pages(page).then) return;
    await settle();
  },
  async negatesOtherOperand(run) {
    await (!run.final && run.pages(page));
  },
  async negatesOtherItemsAfterAlias(run) {
    const loop = run.pages.bind(run);
    const cart = { items: work };
    if (await loop(page) && !cart.items()) work();
  },
  async awaitsPromiseLater(run) {
    let finished;
    if ((finished = run.pages(page))) await finished;
  },
  async endsWithMinifiedReturn(r){return work(),await r.pages(page)},
  async returnsMinifiedResult(r){if(r.tick)return work(),await r.pages(page);work()},
  async returnsMinifiedResponse(r){return work(),await r.pages(page),{statusCode:200}},
  async endsWithMinifiedBranch(r){if(r.tick)await r.pages(page);else r.x=()=>{},work()},
  async callsAliasBeforeMinifiedLoop(r){const l=r.pages.bind(r);if(await l(page))return;await r.pages(page),work()},
  async endsWithBracedCase(run) {
    switch (run.final) {
      case false: {
        await run.pages(page);
        break;
      }
      case true: {
        work();
        break;
      }
    }
  },
  async breaksInBranchOfCase(run) {
    switch (run.final) {
      case false:
        if (run.tick) {
          try {
            await run.pages(page);
            break;
          } finally {
            work();
          }
        }
        work();
        break;
      default:
        work();
    }
  },
  async breaksOutOfLoop(run) {
    for (const task of ["mail", "cleanup"]) {
      if (task === "mail") {
        await run.pages(page);
        break;
      }
      work();
    }
  },
  async breaksToLabel(run) {
    tasks: for (const task of ["mail", "cleanup"]) {
      switch (task) {
        case "mail":
          await run.pages(page);
          break tasks;
      }
      work();
    }
  },
  async endsWithDoWhile(run) {
    do {
      await run.pages(page);
    } while (run.final);
  },
  async returnsBeforeCaseWithoutSemicolon(run) {
    switch (run.final) {
      case false:
        await run.pages(page)
        return
      case true:
        await work()
    }
  },
  async breaksBeforeCaseWithoutSemicolon(run) {
    switch (run.final) {
      case false:
        await run.pages(page)
        break
      default:
        await work()
    }
  },
  async returnsResponseInParentheses(run) {
    await run.pages(page);
    return ({ statusCode: (200) });
  },
  async storesResultInObject(run) {
    work({ default: await run.pages(page), other: work() });
  },
  async endsWithLoop(run) {
    await run.pages(page); // work();
  },
  async endsWithLoopInBranch(run) {
    if (!run.final) {
      await run.pages(page);
    } else {
      work();
    }
  },
  async endsWithLoopAndDeclaration(run) {
    await run.pages(last);
    function last() { return page(); }
  },
  async returnsResult(run) {
    await work()
    if (!run.final) return run.pages(page)
    work()
  },
  async returnsAwaitedResult(run) {
    if (!run.final) return await run.pages(page);
    work();
  },
  async returnsResponse(run) {
    await run.pages(page);
    return { statusCode: 200 };
  },
  async checksVariable(run) {
    const finished =
      await run.pages(page);
    if (finished) work();
  },
  async checksInCondition(run) {
    if (!(await run.pages(page))) return;
    work();
  },
  async checksWithOperator(run) {
    await run.pages(page) && work();
    work();
  },
  async passesResult(run) {
    work(1, await run.pages(page), 2);
    work();
  },
  async closesInFinally(run) {
    try {
      await run.pages(page);
    } finally {
      work();
    }
  },
  async assertsLikeATest(run) {
    await run.pages(page);
    assert.ok(run.committed);
  },
  async missesCallerOfHelper(run) {
    const helper = async () => {
      await run.pages(page);
    };
    await helper();
    work();
  },
  async missesUnusedVariable(run) {
    const _ = await run.pages(page);
    work(_);
  },
  missesCodeWithoutFile: eval("async (run) => { await run.pages(page); work(); }"),
};

/** Checks that the tokens of damaged source are in order, and have the source's text. */
function fuzzTokenizer(seed) {
  const random = (n) => (seed = seed * 48271 % 2147483647) % n;
  const original = readFileSync(__filename, "utf8");
  const symbols = [..."()[]{}`'\"/\\\n", "${", "/*", "//", "\ud800"];
  for (let i = 0; i < 300; i++) {
    let source = original.slice(random(2000), random(original.length));
    for (let edits = random(6); edits > 0; edits--) {
      const at = random(source.length + 1);
      source = source.slice(0, at) + symbols[random(symbols.length)] + source.slice(at + random(3));
    }
    let end = 0;
    for (const token of tokenize(source)) {
      assert.ok(token.start >= end && source.startsWith(token.text, token.start) && token.parent.children.includes(token), source);
      end = token.start + token.text.length;
    }
  }
}

(async () => {
  for (const [name, handler] of Object.entries(handlers)) {
    let warnings = 0;
    console.warn = () => process.exit(3); // like a test runner that fails on console warnings
    process.stderr.write = (text) => {
      assert.equal(text.includes("calendar.each("), name.endsWith("Each"), text);
      warnings++;
    };
    for (const run of [new FakeRun({ tick }), new FakeRun({ tick })]) {
      await run.during(() => handler(run));
      assert.ok(run.committed, name);
    }
    delete process.stderr.write;
    const mayDiffer = process.argv[3] === "minified" && /^(warns|misses|asserts)/.test(name);
    if (!mayDiffer) assert.equal(warnings, name.startsWith("warns") ? 2 : 0, name); // once for each FakeRun
    console.log(name);
  }
  fuzzTokenizer(Number(process.argv[2]));
})();
