using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.ForeignClients;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Documents;

/// <summary>The JavaScript of docs/recipes.md, in Node.js.</summary>
public sealed class NodeServiceTests
{
    private static readonly ForeignClient Node = new("Node.js", "", "node", ["--version"]);

    [Fact]
    public Task The_service_follows_its_folder_through_faults_and_runs_each_job_once() => RunAsync(
        """
        trap '[ $? -eq 0 ] || tail -n 20 patient hasty' EXIT
        printed() { for _ in $(seq 900); do grep --quiet -- "$2" $1 && return; sleep 0.2; done; echo "missing in $1: $2"; exit 1; }
        put() { until etcdctl --endpoints localhost:33379 --command-timeout 5s put config/production/$1 1; do sleep 1; done; }
        unset ETCDCTL_COMMAND_TIMEOUT
        launch() {
          webetcd --name n$1 --listen-client-urls http://localhost:3${1}379 --advertise-client-urls http://localhost:3${1}379 \
            --listen-peer-urls http://localhost:3${1}380 --initial-advertise-peer-urls http://localhost:3${1}380 \
            --initial-cluster n1=http://localhost:31380,n2=http://localhost:32380,n3=http://localhost:33380 > n$1.log 2>&1 &
        }
        launch 1; first=$!; launch 2; launch 3
        for number in 1 2 3; do healthy 3${number}379; done
        put a

        export WEBETCD_ENDPOINTS=http://localhost:31379,http://localhost:32379,http://localhost:33379 JOB_SECONDS=1
        node "$CHECKOUT/docs/examples/service.mjs" > patient 2>&1 & patient=$!
        SILENCE_SECONDS=5 node "$CHECKOUT/docs/examples/service.mjs" > hasty 2>&1 &
        printed patient ': a$'; printed hasty ': a$'

        # The events of a transaction arrive together.
        echo '{"b":"1","c":"1"}' | curl --silent --fail --data-binary @- 'localhost:33379/api/v1/import/config/production/?overwrite'
        printed patient ': a b c$'; ! grep ': a b$' patient || exit 1

        # One instance sleeps through the loss of its member and a compaction. The other leaves the silent member.
        kill -STOP $patient $first
        put d; printed hasty ': a b c d$'; printed hasty 'the member is silent'
        kill -KILL $first
        etcdctl --endpoints localhost:33379 del config/production/a && put e || exit 1
        etcdctl --endpoints localhost:33379 compact "$(curl --silent localhost:33379/api/v1/keys | jq .revision)" || exit 1
        kill -CONT $patient
        printed patient 'is read again'; printed patient ': b c d e$'
        put f; printed patient ': b c d e f$'; printed hasty ': b c d e f$'

        jobs_run() { cat patient hasty | grep '^job '; }
        count=$(jobs_run | wc -l)
        until [ "$(jobs_run | wc -l)" -gt $((count + 4)) ]; do sleep 0.5; done
        [ -z "$(jobs_run | sort | uniq -d)" ]
        """);

    /// <summary>The test moves the clock. The first connection gets no answer, and the second goes silent after two events.</summary>
    [Fact]
    public Task The_watch_function_leaves_a_silent_connection() => RunAsync(
        """
        sed -n '/^```js/,/^```$/p' "$CHECKOUT/docs/recipes.md" | grep -v '^```' > watch.mjs
        cat >> watch.mjs <<'END'
        import assert from 'node:assert/strict'
        import { mock } from 'node:test'
        const settle = () => new Promise(setImmediate)
        const pass = async seconds => { mock.timers.tick(seconds * 1000); await settle() }
        const requests = []
        let stream
        mock.timers.enable({ apis: ['setTimeout'] })
        globalThis.fetch = (_, { headers, signal }) => new Promise((answer, fail) => {
          signal.onabort = () => stream ? stream.error(signal.reason) : fail(signal.reason)
          if (requests.push(headers['Last-Event-ID']) > 1) answer(new Response(new ReadableStream({ start: opened => { stream = opened } })))
        })
        const send = async text => { stream.enqueue(new TextEncoder().encode(text)); await settle() }

        watch('url', 'token', () => {})
        await pass(40); await pass(2)
        await send('id: 7\n\n'); await pass(39)
        await send('id: 8\n\n'); await pass(39); await pass(0.5)
        assert.deepEqual(requests, ['', ''])
        await pass(0.5); await pass(2)
        assert.deepEqual(requests, ['', '', '8'])
        END
        node watch.mjs
        """);

    private static async Task RunAsync(string script)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the recipes are about WebEtcd");
        await Node.RequireAsync();
        await IsolatedShell.RunAsync(CommandStep.ExportTimeLimits + script, TimeSpan.FromMinutes(6));
    }
}
