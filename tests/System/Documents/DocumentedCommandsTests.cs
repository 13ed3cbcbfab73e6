using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Packages;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Documents;

/// <summary>Runs the commands of the documents unchanged. Each block runs in a network namespace, where the usual ports are free.</summary>
public sealed class DocumentedCommandsTests
{
    private const string Node = "webetcd &\nhealthy 2379\n";
    private const string NodeWithKey = Node + "etcdctl put /config/greeting hello\n";

    // A member serves a moment before its findings know the others.
    private const string SettledPlayground = """
        webetcd playground &
        for port in 2379 22379 32379; do
          until curl --silent localhost:$port/api/v1/findings | grep -q '3 of 3 members.*led in term'; do sleep 0.25; done
        done

        """;

    private const string RunWithFlags = "dotnet run --project src/Node -- --name n1";
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(8);

    /// <summary>Blocks that run here: page, beginning of the block, and commands that must run before.</summary>
    private static readonly (string Page, string Start, string Before)[] s_run =
    [
        ("README.md", "etcdctl put", Node),
        ("README.md", "curl -X PUT", Node),
        ("docs/backup.md", "etcdctl snapshot save", NodeWithKey),
        ("docs/changes.md", "webetcd changes", NodeWithKey),
        ("docs/changes.md", "curl -X PUT", Node),
        ("docs/changes.md", "note=", Node + "git init -q\ngit -c user.name=a -c user.email=a@b commit --allow-empty -m 'Add 5%' -m Why\n"),
        ("docs/cluster-page.md", "webetcd playground", ""),
        ("docs/dashboard.md", "curl -X PUT", Node),
        ("docs/monitoring.md", "curl 'localhost", NodeWithKey),
        ("docs/monitoring.md", "curl -X PUT", Node),
        ("docs/monitoring.md", "webetcd doctor", SettledPlayground),
        ("docs/monitoring.md", "webetcd --enable-distributed-tracing", ""),
        ("docs/reference/members.md", "CLUSTER=", ""),
        ("docs/reference/memory.md", "webetcd --memory-limit", ""),
        ("docs/troubleshooting.md", "curl -fsS http://localhost:2379/metrics", Node),
        ("docs/troubleshooting.md", "webetcd doctor --endpoints", Node),
        ("docs/troubleshooting.md", "webetcd doctor --compare --endpoints", Node),
    ];

    /// <summary>Blocks that other tests run, or that cannot run in a test: page, beginning of the block, and the reason.</summary>
    private static readonly (string Page, string Start, string Reason)[] s_elsewhere =
    [
        ("README.md", "dotnet run --project src/Node  ", "the first step of .ci/run"),
        ("README.md", RunWithFlags, nameof(The_block_that_builds_the_checkout_works_unchanged)),
        ("README.md", "dotnet run --project src/Node -- console", "the reader's own etcd; ConsoleTests"),
        ("docs/backup.md", "export AWS", "a bucket; BackupPlacesTests"),
        ("docs/changes.md", "curl localhost:2379/api/v1/backups", "the name of a backup; RestoreRoutesTests"),
        ("docs/cluster.md", "etcdctl member list", "the ID of a member; ReplacementTests"),
        ("docs/console.md", "webetcd console", "the reader's own etcd; ConsoleTests"),
        ("docs/discovery.md", "", "GuideTests, with what they print"),
        ("docs/dotnet.md", "for project", "the packages' examples; ExampleTests"),
        ("docs/git.md", "", "GuideTests, with what they print"),
        ("docs/install.md", "dotnet pack", "InstallPageTests"),
        ("docs/install.md", "git clone", "InstallPageTests"),
        ("docs/install.md", "git -C", "InstallPageTests"),
        ("docs/install.md", "dotnet publish src/Node -c Release -r linux-x64 --self-contained -o", "SingleFileTests"),
        ("docs/install.md", "build/debian-package", "installs on this machine"),
        ("docs/install.md", "dotnet publish", "Docker; ImageTests"),
        ("docs/install.md", "docker compose", "Docker"),
        ("docs/kubernetes.md", "helm", "Kubernetes; ChartPodTests"),
        ("docs/kubernetes.md", "kubectl", "Kubernetes; ChartPodTests"),
        ("docs/migrating.md", "# 1. Start the new cluster", "starts servers that keep running; TakeOverTests"),
        ("docs/migrating.md", "PKI=", "a Kubernetes API server; KubernetesRecipeTests"),
        ("docs/migrating.md", "ETCD_FOLLOW_USER", "a source with users; TakeOverTests"),
        ("docs/monitoring.md", "webetcd --notify-url", "the address of a chat"),
        ("docs/monitoring.md", "webetcd notify-test", "the address of a chat; NotifyTestTests"),
        ("docs/proxy.md", "", nameof(ProxyGuideTests)),
        ("docs/recipes.md", "", "DocumentTests, with what they print"),
        ("docs/reference/members.md", "webetcd --name n1 ... --join", "three machines; JoinTests"),
        ("docs/reference/rest-api.md", "", "DocumentTests, with what they print"),
        ("docs/reference/restore.md", "webetcd snapshot restore s3:", "a bucket; BackupPlacesTests"),
        ("docs/reference/tls.md", "umask", "SecurityPageTests"),
        ("docs/reference/tls.md", "export ETCD_CERT_FILE", "SecurityPageTests"),
        ("docs/reference/tls.md", "openssl rand", "SecurityPageTests"),
        ("docs/reference/tls.md", "webetcd doctor", "certificates and an address of this machine; ClientTlsTests"),
        ("docs/security.md", "webetcd tls browser", "TrustJourneyTests"),
        ("docs/security.md", "grep", "an audit log below /var; AuditLogTests"),
        ("docs/troubleshooting.md", "webetcd snapshot list /var", "reads below /var; RestoreCommandTests"),
        ("docs/troubleshooting.md", "webetcd snapshot restore /var", "three machines; RestoreCommandTests"),
        ("docs/troubleshooting.md", "etcdctl --endpoints=n1:2379 --command-timeout", "a disk that hangs; PlanTextTests"),
        ("docs/troubleshooting.md", "curl -fsS -o help.zip", "unzip; DoctorTests"),
        ("docs/troubleshooting.md", "perf record", "perf and a native binary; build/release checks its symbol file"),
        ("docs/troubleshooting.md", "gdb -p", "gdb and a native binary; build/release checks its symbol file"),
        ("docs/troubleshooting.md", "mv /var", "a damaged node; DamageAdviceTests"),
        ("docs/troubleshooting.md", "etcdctl alarm list", "TroubleshootingPageTests"),
        ("docs/troubleshooting.md", "until etcdctl del", "TroubleshootingPageTests"),
        ("docs/troubleshooting.md", "openssl req", "TroubleshootingPageTests"),
        ("docs/troubleshooting.md", "openssl rand", "TroubleshootingPageTests"),
        ("docs/tutorial.md", "", "TutorialTests, with what they print"),
        ("docs/upgrade.md", "sudo ", "replaces the installed program; UpgradeTests"),
        ("tests/Simulation.Tests/README.md", "WEBETCD_SIM_SEEDS", "takes minutes; the same tests run with other seeds"),
        ("tests/Simulation.Tests/README.md", "WEBETCD_LONG_RUN=gate", "the part slow-tests of .ci/run"),
    ];

    public static TheoryData<string, string> Blocks => [.. s_run.Select(row => (row.Page, row.Start))];

    private static IEnumerable<string> Pages =>
    [
        "README.md",
        "bench/README.md",
        "tests/Simulation.Tests/README.md",
        .. PagesIn("docs"),
        .. PagesIn("docs/reference"),
    ];

    private static IEnumerable<(string Page, string Start)> Rows =>
    [
        .. s_run.Select(row => (row.Page, row.Start)),
        .. s_elsewhere.Select(row => (row.Page, row.Start)),
        .. ThreeMachinesTests.Blocks.Select(row => (row.Page, row.Start)),
    ];

    [Fact]
    public void Every_block_of_commands_runs_or_has_a_reason()
    {
        IEnumerable<string> left = Pages.SelectMany(page => DocumentCommands.AllOf(SolutionFolder.Path, page))
            .Where(block => !Rows.Any(row => row.Page == block.Page && block.Text.StartsWith(row.Start, StringComparison.Ordinal)))
            .Select(block => $"{block.Page}: {block.Text}");
        Assert.Empty(left);
    }

    /// <summary>Otherwise a block that moves to an unlisted page would drop out of the tests.</summary>
    [Fact]
    public void Every_listed_block_exists()
    {
        Assert.DoesNotContain(Rows, row => !DocumentCommands.AllOf(SolutionFolder.Path, row.Page)
            .Any(block => block.Text.StartsWith(row.Start, StringComparison.Ordinal)));
    }

    [Theory]
    [MemberData(nameof(Blocks))]
    public Task A_block_of_commands_works_unchanged(string page, string start) =>
        RunAsync(page, start, s_run.First(row => (row.Page, row.Start) == (page, start)).Before, Deadline);

    /// <summary>It has its own method, so that the gate of <c>.ci/run</c> can leave out this compilation.</summary>
    [Fact]
    public Task The_block_that_builds_the_checkout_works_unchanged() =>
        RunAsync("README.md", RunWithFlags, "cd \"$CHECKOUT\"\n", Checkout.BuildDeadline);

    private static async Task RunAsync(string page, string start, string before, TimeSpan deadline)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the documents are about WebEtcd");
        DocumentCommands block = DocumentCommands.AllOf(SolutionFolder.Path, page).First(block => block.Text.StartsWith(start, StringComparison.Ordinal));
        await IsolatedShell.RunAsync(CommandStep.ExportTimeLimits + before + block.ToScript(), deadline);
    }

    private static IEnumerable<string> PagesIn(string folder) =>
        Directory.GetFiles(Path.Combine(SolutionFolder.Path, folder), "*.md").Select(file => $"{folder}/{Path.GetFileName(file)}");
}
