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
        "export WEBETCD_ENDPOINTS=",
        """
        export WEBETCD_ENDPOINTS=https://localhost:1,https://localhost:2379 WEBETCD_CACERT=$PWD/ca.crt
        API=https://localhost:2379/api/v1 ROOT=$LOGIN
        git init --quiet && git config user.name a && git config user.email a@example.org
        """,
        """
        exits() { code=$1; shift; echo "webetcd $*"; webetcd "$@" > printed 2> errors; [ $? = $code ] || exit 1; }
        says() { grep --quiet --fixed-strings -- "$1" printed errors || exit 1; }
        folder=config/production/

        # The calls with curl have made the folder equal to the checkout.
        exits 0 diff production $folder
        exits 0 changes --prefix $folder --diff --note 'Move to db2'; says '+  "host": "db2",'; says ' ci '

        # The token of one environment cannot touch the other, and the files of one do not silently replace the keys of the other.
        WEBETCD_TOKEN=$STAGING_TOKEN exits 1 apply production $folder --yes
        mkdir other && echo 1 > other/x && git add other
        WEBETCD_TOKEN=$REVIEW_TOKEN exits 3 diff other $folder; says "delete ${folder}db.json"; says --replace-all

        # A hotfix after the review stops the apply.
        echo '{"host": "db3", "password": "sesame"}' > production/db.json
        exits 1 diff production $folder; ! grep sesame printed || exit 1
        reviewed=$(tail -n 1 printed | sed 's/.* //')
        root keys/${folder}db.json -X PUT -d '{"host": "hotfix"}' || exit 1
        exits 1 apply production $folder --yes --unchanged-since $reviewed; says 'Keys have changed'; says 'Nothing was written.'

        # The read-only token sees each refusal of an apply.
        echo '{"host": ' > production/db.json
        WEBETCD_TOKEN=$REVIEW_TOKEN exits 3 diff production $folder; says 'db.json (invalid json)'
        WEBETCD_TOKEN=$REVIEW_TOKEN exits 1 diff production $folder --invalid keep; says '1 kept although different'
        git restore production && root "keys/${folder}db.json?ttl=3600" -T production/db.json || exit 1
        WEBETCD_TOKEN=$REVIEW_TOKEN exits 3 diff production $folder; says --remove-leases
        exits 0 apply production $folder --yes --remove-leases
        exits 0 diff production $folder
        seq 1000 > production/large && root limits/$folder -X PUT -d '{"maxBytes":"1KiB"}' || exit 1
        WEBETCD_TOKEN=$REVIEW_TOKEN exits 3 diff production $folder; says limit
        rm production/large

        # The rollback of the first apply empties the folder, but only with its flag.
        exits 1 rollback $folder --to 2 --yes; says --replace-all
        exits 0 rollback $folder --to 2 --replace-all --yes
        root "keys/$folder?prefix" | grep '"count":0'
        """);

    [Fact]
    public Task Prometheus_finds_an_instance_while_it_is_healthy()
    {
        string[] folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        Assert.SkipUnless(folders.Any(folder => File.Exists(Path.Combine(folder, "prometheus"))), "needs prometheus on the PATH");
        return FollowAsync(
            "docs/discovery.md",
            "export ENDPOINTS=",
            """
            mkdir -p site secrets && touch site/health && cp ca.crt secrets/ca.pem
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

    private static Task FollowAsync(string page, string skippedStart, string before, string after)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the guides are about WebEtcd");
        string guide = DocumentWalk.ScriptOf(SolutionFolder.Path, page, skippedStart);
        return IsolatedShell.RunAsync($"{CommandStep.ExportTimeLimits}{Cluster}{before}\n{guide}\n{after}", Deadline);
    }
}
