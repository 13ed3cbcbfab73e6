// A service that follows a folder of keys, and runs a daily job on one of its instances. It needs only Node.js 26.
//
//   WEBETCD_ENDPOINTS=https://n1:2379,https://n2:2379,https://n3:2379 NODE_EXTRA_CA_CERTS=ca.pem node service.mjs
//
// With authentication, WEBETCD_TOKEN must allow reading FOLDER, and reading and writing JOBS.
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

const {
  WEBETCD_ENDPOINTS = 'http://localhost:2379',
  WEBETCD_TOKEN,
  FOLDER = 'config/production/',
  JOBS = 'jobs/report/',
  JOB_SECONDS = 24 * 60 * 60,
  // A member sends a line at least every 15 seconds.
  SILENCE_SECONDS = 40,
} = process.env

/** Gets the whole folder, first as it is and then after each revision. Replace it with your own code. */
function configure(values, revision) {
  console.log(`revision ${revision}: ${[...values.keys()].sort().join(' ')}`)
}

/** Runs at most once for each period, on one instance. Replace it with your own code. */
async function runJob(period) {
  console.log(`job ${period}`)
}

const endpoints = WEBETCD_ENDPOINTS.split(',')
const instance = randomUUID()

/** Repeats an attempt, at one member after the other, until it returns. */
async function withFailover(attempt) {
  for (let turn = 0; ; turn++) {
    const endpoint = endpoints[turn % endpoints.length]
    const connection = new AbortController()
    const silence = setTimeout(() => connection.abort(new Error('the member is silent')), SILENCE_SECONDS * 1000)

    async function request(route, query, { headers, ...options } = {}) {
      silence.refresh()
      const answer = await fetch(`${endpoint}/api/v1/${route}?${new URLSearchParams(query)}`, {
        ...options,
        signal: connection.signal,
        headers: {
          ...headers,
          ...(WEBETCD_TOKEN && { Authorization: `Bearer ${WEBETCD_TOKEN}` }),
          // A member that is cut off then refuses requests and ends streams.
          'Grpc-Metadata-Hasleader': 'true',
        },
      })
      if (answer.ok || answer.status === 410 || answer.status === 412) return answer
      throw new Error(`status ${answer.status}: ${await answer.text()}`)
    }

    try {
      return await attempt(request, silence)
    } catch (error) {
      console.error(`${endpoint}: ${error.cause?.message ?? error.message}`)
    } finally {
      clearTimeout(silence)
      connection.abort()
    }
    await sleep(1000)
  }
}

const nameOf = entry => (entry.key ?? Buffer.from(entry.key64, 'base64').toString()).slice(FOLDER.length)
const valueOf = entry => entry.value ?? Buffer.from(entry.value64, 'base64')

/** All pages are read at the revision of the first one. */
async function readFolder(request) {
  const values = new Map()
  let page = {}
  do {
    const answer = await request('keys', { key: FOLDER, prefix: true, limit: 1000, ...(page.next && { cursor: page.next }) })
    if (!answer.ok) throw new Error('the history was compacted between two pages')
    page = await answer.json()
    for (const entry of page.keys) values.set(nameOf(entry), valueOf(entry))
  } while (page.next)
  return { values, revision: page.revision }
}

/** Yields the fields of each whole server-sent event. */
async function* eventsOf(answer, silence) {
  let rest = ''
  for await (const text of answer.body.pipeThrough(new TextDecoderStream())) {
    silence.refresh()
    const blocks = (rest + text).split('\n\n')
    rest = blocks.pop()
    for (const block of blocks) yield Object.fromEntries(block.split('\n').map(line => line.split(/: (.*)/s, 2)))
  }
}

/** Keeps the state equal to the folder. Returns if the history no longer leads from the state to the present. */
async function watchFolder(state, request, silence) {
  const answer = await request('watch', { key: FOLDER, prefix: true, revision: state.revision + 1 })
  if (answer.status === 410) return

  // Only the last event of a revision has an ID without a dot. After a lost connection, the unfinished revision is sent again.
  const pending = []
  for await (const { event, id, data } of eventsOf(answer, silence)) {
    if (event === 'problem') throw new Error(JSON.parse(data).detail)
    if (data) pending.push(JSON.parse(data))
    if (!id || id.includes('.')) continue

    state.revision = Number(id)
    for (const change of pending) {
      if (change.type === 'put') state.values.set(nameOf(change), valueOf(change))
      else state.values.delete(nameOf(change))
    }
    if (pending.splice(0).length > 0) configure(new Map(state.values), state.revision)
  }
  throw new Error('the member has ended the stream')
}

async function followFolder() {
  while (true) {
    const state = await withFailover(readFolder)
    configure(new Map(state.values), state.revision)
    await withFailover((request, silence) => watchFolder(state, request, silence))
    console.error('The history was compacted or replaced, so the folder is read again.')
  }
}

/** Only one instance can create the key of a period. The key is never released, and expires long after its period. */
async function claim(period, request) {
  const key = JOBS + period
  const ttl = 2 * JOB_SECONDS + 3600
  const created = await request('keys', { key, ttl }, { method: 'PUT', body: instance, headers: { 'If-None-Match': '*' } })

  // An earlier attempt of this instance may have created the key, and lost its answer.
  return created.ok || (await (await request('keys', { key })).text()) === instance
}

async function runJobs() {
  const length = JOB_SECONDS * 1000
  for (let period = -1; ; ) {
    period = Math.max(period + 1, Math.floor(Date.now() / length))
    // A timer of more than 24 days would fire at once.
    while (Date.now() < period * length) await sleep(Math.min(period * length - Date.now(), 3_600_000))
    if (await withFailover(request => claim(period, request))) await runJob(period).catch(console.error)
  }
}

await Promise.all([followFolder(), runJobs()])
