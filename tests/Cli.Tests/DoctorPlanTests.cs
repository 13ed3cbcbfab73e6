using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Cli.Tests;

public sealed class DoctorPlanTests
{
    [Fact]
    public async Task A_warning_of_a_member_that_was_only_found_is_printed_and_keeps_the_exit_code()
    {
        (int exitCode, string screen) = await CompareAsync(ofFirst: "", ofSecond: FindingOf("warning", "slow-disk", "The disk is slow."));

        Assert.Contains("The disk is slow.", screen, StringComparison.Ordinal);
        Assert.DoesNotContain("No member could be reached", screen, StringComparison.Ordinal);
        Assert.Equal(0, exitCode);
    }

    [Theory]
    [InlineData("""{"member":"n1","checks":[]}""", "")]
    [InlineData("""{"member":"n1"}""", "|Checks:|  not known: The checks of n1 could not be read.")]
    public void Only_checks_that_are_missing_are_called_unread(string findings, string lines) => Assert.Equal(
        lines, string.Join('|', DoctorSummary.LinesOf([new DoctorAnswer(new Uri("http://n1"), JsonElement.Parse(findings))], null, null)));

    [Fact]
    public async Task Without_any_member_the_way_to_a_plan_is_named()
    {
        // A bound socket that does not listen refuses connections.
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using StringWriter output = new();

        Assert.Equal(1, await DoctorCommand.RunAsync(["--endpoints", $"http://{closed.LocalEndPoint}"], output, output));
        Assert.Matches("No member could be reached.* --backup-dir", output.ToString());
    }

    [Theory]
    [InlineData("0.1.0", true, "it runs release 0.1.0")]
    [InlineData("0.27.1010857", true, "it runs release 0.27.1010857, and this release")]
    [InlineData("0.27.1081632", true, "works only with 0.27.1081633 or later")]
    [InlineData("", false, "its release cannot report the state of its data")]
    [InlineData("0.27.1081633", true, null)]
    [InlineData("0.2.0", true, null)]
    public async Task A_running_member_of_an_old_release_is_unread_and_no_plan_gives_it_up(string release, bool hasState, string? reason)
    {
        using var member = new Survivor { Release = release, HasState = hasState };
        RecoveryPlan plan = await member.PlanAsync(new CopyListing([new DataCopy(CopyKind.Backup, "old.db", new CopySummary(1, 0, 0, 0, 0), 0)], []));

        Assert.Equal(reason is null ? [] : [Absence.Unread], plan.Facts.Absent.Select(absent => absent.Absence));
        Assert.All(plan.Facts.Absent, absent => Assert.Contains(reason!, absent.Reason, StringComparison.Ordinal));
        Assert.Equal(reason is not null, plan.Options.Count == 0);
        string screen = string.Join('\n', PlanText.LinesOf(plan, listsCopies: true, _ => null));
        Assert.Equal(reason is not null, screen.Contains("start each with this release", StringComparison.Ordinal));
        Assert.DoesNotContain("tunnel", screen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_unread_member_is_told_no_upgrade()
    {
        using var member = new Survivor { Release = "0.1.0" };
        RecoveryPlan plan = await member.PlanAsync(new CopyListing([new DataCopy(CopyKind.Backup, "old.db", new CopySummary(1, 0, 0, 0, 0), 0)], []));
        plan = plan with { Facts = plan.Facts with { Absent = [.. plan.Facts.Absent.Select(absent => absent with { IsTooOld = false })] } };

        string screen = string.Join('\n', PlanText.LinesOf(plan, listsCopies: true, _ => null));
        Assert.Contains("through a tunnel", screen, StringComparison.Ordinal);
        Assert.DoesNotContain("start each with this release", screen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_serves_only_if_a_quorum_confirms_its_leader()
    {
        (int exitCode, string screen) = await CompareAsync(ofFirst: "", ofSecond: "", hasQuorum: false);

        Assert.Contains("no quorum has confirmed the leader of n1, n2", screen, StringComparison.Ordinal);
        Assert.Equal(1, exitCode);
    }

    [Theory]
    [InlineData(true, null, null, 0)]
    [InlineData(true, "rev.log.00000000 at offset 64", null, 1)]
    [InlineData(true, null, "The data of n3 was not checked for damage.", 1)]
    [InlineData(false, null, "/data could not be read: rev.log.00000000 is damaged.", 1)]
    public async Task A_damaged_directory_beside_a_serving_cluster_changes_the_exit_code(
        bool opens, string? damage, string? problem, int expected)
    {
        var directory = new DataCopy(CopyKind.Directory, "n3", new CopySummary(20, 1000, 19, Term: 2, LastIndex: 25), AppliedIndex: 25)
        {
            DataDirectory = "/data",
            State = new MemberState(ClusterId: 7, MemberId: 3, [new KnownMember(3, "n3", [])]) { Damage = damage },
        };
        var listing = new CopyListing(opens ? [directory] : [], problem is null ? [] : [problem]);

        (int exitCode, string screen) = await CompareAsync(ofFirst: "", ofSecond: "", directory: listing);

        Assert.True(exitCode == expected, screen);
    }

    [Fact]
    public async Task A_place_that_hangs_is_waited_for_once_and_named_first()
    {
        using var member = new Survivor { HasHangingPlace = true };
        RecoveryPlan plan = await member.PlanAsync(new CopyListing([new DataCopy(CopyKind.Backup, "old.db", new CopySummary(1, 0, 0, 0, 0), 0)], []));

        Assert.Contains("did not finish reading its backups", Assert.Single(plan.IfUnusable).Text, StringComparison.Ordinal);
        Assert.Equal(1, member.BackupReads);
    }

    [Fact]
    public async Task An_unchecked_backup_is_checked_first_and_gives_way_to_the_check_of_a_named_place()
    {
        using var member = new Survivor();

        Assert.Equal(StepKind.CheckBackup, (await member.PlanAsync()).Options[0].Steps[0].Kind);
        RecoveryPlan again = await member.PlanAsync(new CopyListing([], []) { Faults = [new BackupFault("chain", 50, "It is damaged.")] });
        Assert.Equal(Remedy.Force, Assert.Single(again.Options).Remedy);
        RecoveryPlan withoutKey = await member.PlanAsync(new CopyListing([], []) { Faults = [new("chain", 50, "No key.") { IsInconclusive = true }] });
        Assert.Equal(Remedy.Restore, withoutKey.Options[0].Remedy);
    }

    [Fact]
    public async Task A_restored_directory_without_a_name_is_the_member_that_its_kept_folder_names()
    {
        static DataCopy Stored(string name) => new(CopyKind.Directory, name, new CopySummary(1, 0, 0, 0, 0), AppliedIndex: 0)
        {
            State = new MemberState(ClusterId: 7, MemberId: 0xa2, [new KnownMember(0xa2, name, ["https://n2:2380"])]),
        };

        using var member = new Survivor();
        RecoveryPlan plan = await member.PlanAsync(new CopyListing([Stored("a2"), Stored("n2") with { KeptFolder = "member.kept-a2" }], []));
        Assert.Empty(plan.Facts.Absent);
    }

    [Fact]
    public void A_forced_start_beside_empty_members_asks_for_their_volumes_first() =>
        Assert.Contains("n2 started without data. First check the volumes", PrintForcedStart(), StringComparison.Ordinal);

    [Theory]
    [InlineData(Absence.Empty)]
    [InlineData(Absence.Silent)]
    public void The_backup_of_a_survivor_does_not_hide_that_those_of_the_others_were_not_read(Absence absence)
    {
        var backup = new DataCopy(CopyKind.Backup, "chain 1", new CopySummary(20, 1000, 19, Term: 0, LastIndex: 0), AppliedIndex: 25);

        string screen = PrintForcedStart(absence, [backup], []);

        Assert.Contains("Backups that only n2 can access", screen, StringComparison.Ordinal);
        Assert.Contains("n2 did not report any backups, but may have saved newer ones", screen, StringComparison.Ordinal);
    }

    [Fact]
    public void The_plan_names_the_variables_that_would_make_etcdctl_refuse_its_commands()
    {
        string screen = PrintForcedStart("ETCDCTL_ENDPOINTS", "ETCDCTL_CACERT", "ETCDCTL_CERT");

        Assert.Contains("first run: unset ETCDCTL_ENDPOINTS ETCDCTL_CACERT\n", screen, StringComparison.Ordinal);
        Assert.DoesNotContain("unset", PrintForcedStart(), StringComparison.Ordinal);
    }

    private static string PrintForcedStart(params string[] setVariables) => PrintForcedStart(Absence.Empty, [], setVariables);

    private static string PrintForcedStart(Absence absence, DataCopy[] backups, string[] setVariables)
    {
        KnownMember[] members = [new(1, "n1", ["https://n1:2380"]), new(2, "n2", ["https://n2:2380"])];
        var survivor = new DataCopy(CopyKind.Member, "n1", new CopySummary(20, 1000, 19, Term: 2, LastIndex: 25), AppliedIndex: 25)
        {
            State = new MemberState(ClusterId: 7, MemberId: 1, members),
        };
        var facts = new RecoveryFacts([survivor, .. backups], [new AbsentMember(members[1], absence, "")])
        {
            EtcdctlFlags = ["--user=root", "--cacert=ca.pem"],
        };
        return string.Join(
            '\n', PlanText.LinesOf(RecoveryRules.Plan(facts), listsCopies: true, name => setVariables.Contains(name) ? "set" : null));
    }

    private static string FindingOf(string level, string code, string cause) =>
        $$"""{"level":"{{level}}","code":"{{code}}","title":"A problem","cause":"{{cause}}","next_step":"Look."}""";

    /// <summary>Asks the first of two members with the same data.</summary>
    private static async Task<(int ExitCode, string Screen)> CompareAsync(
        string ofFirst, string ofSecond, bool hasQuorum = true, CopyListing? directory = null)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using WebApplication app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.Urls.Add("http://127.0.0.1:0");
        app.Run(http =>
        {
            string[] urls = [.. app.Urls];
            int own = new Uri(urls[0]).Port == http.Connection.LocalPort ? 1 : 2;
            string findings = own == 1 ? ofFirst : ofSecond;
            string Row(int id) =>
                $$"""{"id":"{{id}}","name":"n{{id}}","learner":false,"term":2,"directoryId":"0","answers":true,"peerUrls":[],"clientUrls":["{{urls[id - 1]}}"]}""";

            string body = http.Request.Path.Value switch
            {
                "/api/v1/findings" => $$"""{"member":"n{{own}}","cluster_id":"7","findings":[{{findings}}]}""",
                "/api/v1/cluster" => $$"""{"quorum":true,"leader":"n1","term":2,"members":[{{Row(1)}},{{Row(2)}}]}""",
                _ => $$"""
                    {"state":{"clusterId":"7","memberId":"{{own}}","leaderId":"1","unconfirmedLeader":{{(hasQuorum ? "false" : "true")}},"stopped":false,
                    "corruptAlarms":[],"joins":false,"forceFlag":false,"walDirectory":"","members":[{{Row(1)}},{{Row(2)}}]},
                    "problems":[],"copies":[{"kind":"member","name":"n{{own}}","revision":20,"lastWriteMs":1000,"keys":19,"term":2,
                    "lastIndex":25,"appliedIndex":25,"times":[],"serving":true,"storeDiffers":false,"dataDirectory":"/data",
                    "restoreArguments":""}]}
                    """,
            };
            return http.Response.WriteAsync(body, http.RequestAborted);
        });
        await app.StartAsync(TestContext.Current.CancellationToken);
        using StringWriter output = new();

        string[] args = [directory is null ? "--compare" : "--data-dir=/data", "--endpoints", app.Urls.First()];
        LocalCopyReader? readLocal = directory is null ? null : (_, _) => Task.FromResult<IReadOnlyList<CopyListing>>([directory]);

        int exitCode = await DoctorCommand.RunAsync(args, output, output, readLocal);
        return (exitCode, output.ToString());
    }

    /// <summary>A survivor without a leader, which lists a newer backup only by the names of its files.</summary>
    private sealed class Survivor : IMemberRoutes
    {
        public bool HasHangingPlace { get; init; }

        public string Release { get; init; } = "";

        public bool HasState { get; init; } = true;

        public int BackupReads { get; private set; }

        public async Task<RecoveryPlan> PlanAsync(params CopyListing[] files)
        {
            var reader = new CopyReader(new DoctorOptions(), login: null, (_, _) => Task.FromResult<IReadOnlyList<CopyListing>>(files))
            {
                Connect = _ => this,
            };
            return (await new CopySurvey(reader).RunAsync([new Uri("http://n1:2379")])).Plan!;
        }

        public Task<JsonElement> ReadAsync(string route, string? login, CancellationToken cancellation)
        {
            static string Copy(string kind, string name, int revision) => $$"""
                {"kind":"{{kind}}","name":"{{name}}","revision":{{revision}},"lastWriteMs":1000,"keys":1,"term":2,"lastIndex":25,
                "appliedIndex":25,"times":[],"serving":false,"storeDiffers":false,"dataDirectory":"/data","restoreArguments":""}
                """;

            if (Release == "0.1.0")
            {
                throw new HttpRequestException("no such route", inner: null, HttpStatusCode.NotFound);
            }

            bool readsBackups = route.Contains("backups=True", StringComparison.Ordinal);
            BackupReads += readsBackups ? 1 : 0;
            string copies = Copy("member", "n1", 20) + (readsBackups ? $",{Copy("backup", "chain", 50)}" : "");
            return readsBackups && HasHangingPlace ? throw new OperationCanceledException() : Task.FromResult(JsonElement.Parse($$"""
                {"{{(HasState ? "state" : "other")}}":{"clusterId":"7","memberId":"1","leaderId":"0","unconfirmedLeader":false,"stopped":false,
                "corruptAlarms":[],"joins":false,"forceFlag":false,"walDirectory":"","members":[]},"problems":[],"copies":[{{copies}}]}
                """));
        }

        public Task<string> ReadReleaseAsync(CancellationToken cancellation) => Task.FromResult(Release);

        public void Dispose()
        {
        }
    }
}
