// `make lint-languages` compiles these uses of the client with the strict options of `tsc --init`.
import type { TransactWriteItem } from "@aws-sdk/client-dynamodb";
import { marshal, type Run } from "solotick";

export async function use(run: Run, writes: TransactWriteItem[]): Promise<void> {
  await run.commit(writes);
  await run.pages(() => [writes, undefined]);
  await run.pages(async (page: number = 1) => [marshal(writes), page + 1] as const);
  await run.pages(() => [[], null] as const);
  await run.items({ list: async () => [["a", "b"], false] as const, key: (item) => item, handle() {} });
  await run.items({ listPage: () => [[{ id: "a" }], undefined], key: (item) => item.id, handle() {} });
  // @ts-expect-error: more must be a boolean
  await run.items({ list: () => [["a"], "token"], key: String, handle() {} });
}
