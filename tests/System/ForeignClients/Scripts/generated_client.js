// Generates a TypeScript client from the OpenAPI file of a node, and compiles and runs a program that uses it. The compiler checks its types.
"use strict";
const { execFileSync } = require("node:child_process");
const fs = require("node:fs");
const os = require("node:os");
const path = require("node:path");

const address = `http://127.0.0.1:${process.argv[2]}`;
const program = `
import { Api, HttpResponse, Problem } from "./Api";

async function main() {
  const { api } = new Api({ baseUrl: "${address}" });
  const lease: string = (await api.grantLease({ ttl: 600 })).data.lease;
  const revision: number = (await api.putValue("config/colour", "blue", { lease })).data.revision;
  const list = (await api.listKeys({ key: "config/", prefix: true })).data;
  console.log(list.keys.map((key) => [key.key, key.value, key.revision === revision, key.lease === lease].join(" ")).join());
  console.log(await (await api.getValue("config/colour")).text());
  const txn = await api.runTransaction({ if: [{ key: "config/colour", exists: true }], then: [{ op: "delete", key: "config/colour" }] });
  console.log(txn.data.succeeded, txn.data.results[0].deleted);
  await api.deleteKey("config/colour").catch((response: HttpResponse<null, Problem>) => console.log(response.error.code));

  // The generator encodes parameters of the query, but not those of the path.
  for (const key of ["odd/a#2", "odd/a?b", "odd/a%41"]) {
    await api.putValueByQuery(key, { key });
    console.log(await (await api.getValue(encodeURIComponent(key))).text());
  }

  // @ts-expect-error: a response is not "any".
  list.noSuchMember;
}
main();
`;

async function main() {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "webetcd-client-"));
  try {
    const input = path.join(folder, "swagger.json");
    fs.writeFileSync(input, await (await fetch(`${address}/swagger/v1/swagger.json`)).text());
    await require("swagger-typescript-api").generateApi({ input, output: folder, fileName: "Api.ts", silent: true });
    fs.writeFileSync(path.join(folder, "main.ts"), program);
    const compiler = require.resolve("typescript/bin/tsc", { paths: [require.resolve("swagger-typescript-api")] });
    const run = (...args) => execFileSync(process.execPath, args, { cwd: folder, stdio: "inherit" });
    run(compiler, "--strict", "--skipLibCheck", "--target", "es2022", "--module", "commonjs", "main.ts");
    run("main.js");
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
}

main();
