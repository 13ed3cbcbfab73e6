using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Documents;

/// <summary>Follows the guides on git and on service discovery, with TLS, tokens for one folder, and a first member that is down.</summary>
public sealed class GuideTests
{
    private const string Cluster = """
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout node.key -out ca.crt \
          -subj /CN=localhost -addext subjectAltName=DNS:localhost,IP:127.0.0.1 2> /dev/null
        export ENDPOINTS='https://localhost:1 https://localhost:2379' CURL_CA_BUNDLE=$PWD/ca.crt LOGIN=root:secret
        webetcd --cert-file ca.crt --key-file node.key \
          --listen-client-urls https://localhost:2379 --advertise-client-urls https://localhost:2379 > server.log 2>&1 &
        healthy 2379 https
        export ETCDCTL_ENDPOINTS=https://localhost:2379 ETCDCTL_CACERT=ca.crt
        { etcdctl user add $LOGIN && etcdctl auth enable; } > /dev/null || exit 1
        root() { target=$1; shift; curl --silent --no-buffer --fail --user $LOGIN "$@" "https://localhost:2379/api/v1/$target"; }

        """;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(4);

    [Fact]
    public Task A_folder_is_kept_in_git() => FollowAsync(
        "docs/git.md",
        """
        git init --quiet && git config user.name a && git config user.email a@example.org
        root 'watch/config/shop/?prefix' > events &
        until test -s events; do sleep 0.1; done
        """,
        """
        # A hotfix after the plan stops the apply, and broken JSON stops the plan.
        plan > /dev/null && root keys/config/shop/db.json -X PUT -d '{"host": "hotfix"}' || exit 1
        cp applied-plan.json last-success.json
        apply 2> errors && exit 1
        cmp applied-plan.json last-success.json && ! wait_for_watchers 1 || exit 1
        grep '"code":"changed"' errors && root keys/config/shop/db.json | grep hotfix || exit 1

        # An apply that is repeated, as after a lost answer, still waits for the watchers.
        plan && apply && apply && rm -f watchers.json && wait_for_watchers 1 && test -s watchers.json || exit 1
        check_drift && plan && apply && wait_for_watchers 1 || exit 1

        # A commit after the plan stops the apply, and a compaction after it does not stop the wait.
        echo Open > shop/banner.txt && git add shop && git commit --quiet -m Open && ! apply && plan && apply || exit 1
        echo Closed > shop/banner.txt && git commit --quiet --all -m Closed && plan || exit 1
        root keys/other -X PUT -d 1 && etcdctl --user $LOGIN compact "$(root keys/other -X PUT -d 2 | jq .revision)" || exit 1
        apply && wait_for_watchers 1 || exit 1

        echo '{"host": ' > shop/db.json && git commit --quiet --all -m Broken
        plan > printed && exit 1
        grep 'update config/shop/db.json, invalid json' printed
        """);

    [Fact]
    public Task Prometheus_finds_an_instance_while_it_is_healthy()
    {
        string[] folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        Assert.SkipUnless(folders.Any(folder => File.Exists(Path.Combine(folder, "prometheus"))), "needs prometheus on the PATH");
        return FollowAsync(
            "docs/discovery.md",
            """
            mkdir site && touch site/health
            /usr/bin/python3 -m http.server --bind 127.0.0.1 --directory site 8080 > /dev/null 2>&1 &
            """,
            """
            is_registered() { root keys/services/shop/a > /dev/null; }
            is_gone() { root 'keys/services/?prefix&jsonValues' | grep -qxF '[]'; }
            is_scraped() { curl --silent localhost:9090/api/v1/targets | grep -q scrapeUrl; }
            is_forgotten() { ! is_scraped; }
            root keys/services/shop/a -X DELETE && eventually is_registered || exit 1
            has_lease() { root keys/services/shop/a --include | grep -qi ^etcd-lease; }
            root keys/services/shop/a -X PUT -d edited && eventually has_lease || exit 1
            for key in services/shop/ 'services/shop/b#1'; do sh register.sh "$key" {} http://localhost:8080/health && exit 1; done
            rm site/health && eventually is_gone && eventually is_forgotten || exit 1
            touch site/health && eventually is_registered || exit 1
            kill $registration; wait $registration
            is_gone
            """);
    }

    private static Task FollowAsync(string page, string before, string after)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the guides are about WebEtcd");
        string guide = DocumentWalk.ScriptOf(SolutionFolder.Path, page, skippedStart: "export ENDPOINTS=");
        return IsolatedShell.RunAsync($"{CommandStep.ExportTimeLimits}{Cluster}{before}\n{guide}\n{after}", Deadline);
    }
}
