using System.Text;
using Google.Protobuf;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Limits;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tests.Limits;

public sealed class LimitServiceTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_limit_warns_at_80_percent_refuses_beyond_100_and_outlives_a_restart()
    {
        AuthNode first = await AuthNode.StartAsync();
        LimitStatus status = await first.Get<ILimitService>().SetAsync(LimitOf("a", bytes: 1000), CallContext.None);
        Assert.Equal("a/", Encoding.UTF8.GetString(status.Limit.Folder.Span));
        await PutAsync(first, "a/1", 732);
        Assert.Empty(first.Get<LimitFindings>().FindProblems());
        await PutAsync(first, "a/1", 733);
        Assert.Equal("The folder a/ uses 800 B of 1000 B.", Assert.Single(first.Get<LimitFindings>().FindProblems()).Names);

        await using AuthNode node = await first.RestartAsync();
        Assert.True(LimitErrors.IsFull(await ErrorOfAsync(() => PutAsync(node, "a/2", 200))));
        await node.Get<ILimitService>().RemoveAsync("a/"u8.ToArray(), CallContext.None);
        await PutAsync(node, "a/2", 200);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_delay_of_a_rate_limit_is_not_counted_as_slowness_of_the_cluster()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await node.Get<ILimitService>().SetAsync(new FolderLimit("a/"u8.ToArray(), 0, MaxWritesPerSecond: 1, ReportsOnly: false), CallContext.None);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(i => PutAsync(node, $"a/{i}", 1)));
        Assert.True(Assert.Single(await node.Get<ILimitService>().ListAsync(CallContext.None)).DelayedRequests > 0);
        TrafficMeter traffic = node.Get<TrafficMeter>();
        Assert.True(LatencyRecorder.TotalsOf(traffic.Writes.Copy()).Length < LatencyRecorder.TotalsOf(traffic.Puts.Copy()).Length);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_dry_run_says_when_its_plan_exceeds_the_size_limit_of_a_folder()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await PutAsync(node, "a/1", 300);
        await node.Get<ILimitService>().SetAsync(LimitOf("a/", bytes: 1000), CallContext.None);
        PlannedKey Planned(string key, PlannedChange change, int bytes) =>
            new(Encoding.UTF8.GetBytes(key), change, change == PlannedChange.New ? 0 : 2, bytes);
        string? DetailOf(params PlannedKey[] keys) => RunSteps.Forecast(new BulkPlan(RunKind.Restore, 2, keys), node.Get<IRunLog>().Limits).Detail;

        Assert.Null(DetailOf(Planned("a/2", PlannedChange.New, 566), Planned("b", PlannedChange.New, 5000)));
        Assert.Contains("a/ is limited to 1000 B", DetailOf(Planned("a/2", PlannedChange.New, 567)), StringComparison.Ordinal);
        Assert.Null(DetailOf(Planned("a/1", PlannedChange.Changed, 933)));
        Assert.NotNull(DetailOf(Planned("a/1", PlannedChange.Changed, 934)));
        Assert.Null(DetailOf(Planned("a/1", PlannedChange.Deleted, 0), Planned("a/2", PlannedChange.New, 933)));
        await PutAsync(node, "a/2", 566);
        await Assert.ThrowsAsync<EtcdException>(() => PutAsync(node, "a/2", 567));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_folder_that_fills_the_store_with_history_is_stopped_and_raises_no_alarm()
    {
        await using AuthNode node = await AuthNode.StartAsync("--quota-backend-bytes", "2000000");
        await node.Get<ILimitService>().SetAsync(LimitOf("noisy/", bytes: 100_000), CallContext.None);
        await node.Get<ILimitService>().SetAsync(LimitOf("calm/", bytes: 100_000), CallContext.None);
        EtcdError error = await ErrorOfAsync(async () =>
        {
            for (int i = 0; i < 100; i++)
            {
                await PutAsync(node, "noisy/k", 50_000);
            }
        });
        Assert.Contains("the history of the folder noisy/", error.Detail, StringComparison.Ordinal);
        Assert.Equal(EtcdErrors.NoSpace, await ErrorOfAsync(() => PutAsync(node, "noisy/k", 1_000_000)));
        await PutAsync(node, "calm/k", 50_000);
        await PutAsync(node, "other", 50_000);
        Assert.Empty(node.Runtime.State.Machine.Alarms.Get(AlarmType.None));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Many_writes_at_once_into_a_folder_leave_room_for_others_too()
    {
        await using AuthNode node = await AuthNode.StartAsync("--quota-backend-bytes", "16000000");
        await node.Get<ILimitService>().SetAsync(LimitOf("noisy/", bytes: 1_000_000), CallContext.None);
        await Task.WhenAll(Enumerable.Range(0, 64).Select(_ => Record.ExceptionAsync(() => PutAsync(node, "noisy/k", 500_000)).AsTask()));
        Assert.InRange(node.Runtime.State.Machine.QuotaUsedBytes, 0, 14_500_000);
        await PutAsync(node, "other", 500_000);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Only_root_sets_limits_and_users_see_and_use_up_only_those_of_their_folders()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        ILimitService limits = node.Get<ILimitService>();
        await limits.SetAsync(LimitOf("a/", bytes: 1000), CallContext.None);
        await limits.SetAsync(LimitOf("b/", rate: 1), CallContext.None);
        await node.AddUserAsync("ann", "pw");
        await node.GrantAsync("ann", (Permission.Types.Type.Readwrite, "a/", "a0"));
        await node.EnableAsync();
        CallContext ann = await node.LoginAsync("ann", "pw");
        Assert.Equal(1000, Assert.Single(await limits.ListAsync(ann)).Limit.MaxBytes);
        Assert.Equal(EtcdErrors.PermissionDenied, await ErrorOfAsync(async () => await limits.SetAsync(LimitOf("a/", bytes: 9999), ann)));
        Assert.Equal(EtcdErrors.PermissionDenied, await ErrorOfAsync(async () => await limits.RemoveAsync("a/"u8.ToArray(), ann)));
        Assert.Equal(EtcdErrors.UserEmpty, await ErrorOfAsync(async () => await limits.ListAsync(CallContext.None)));
        EtcdError[] errors = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => ErrorOfAsync(() => PutAsync(node, "b/k", 1, ann))));
        Assert.All(errors, error => Assert.Equal(EtcdErrors.PermissionDenied, error));
    }

    [Fact]
    public async Task Invalid_limits_are_refused_with_their_cause()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        (FolderLimit Limit, string Cause)[] cases =
        [
            (LimitOf("", bytes: 1), "name a folder"),
            (LimitOf(new string('k', 2000), bytes: 1), "at most 1024 bytes"),
            (LimitOf("a/"), "needs bytes, writes per second, or both"),
            (LimitOf("a/", bytes: -1), "limit of bytes must be"),
            (LimitOf("a/", rate: long.MaxValue), "writes per second must be"),
        ];
        foreach ((FolderLimit limit, string cause) in cases)
        {
            EtcdError error = await ErrorOfAsync(async () => await node.Get<ILimitService>().SetAsync(limit, CallContext.None));
            Assert.Contains(cause, error.Message, StringComparison.Ordinal);
        }

        EtcdError missing = await ErrorOfAsync(async () => await node.Get<ILimitService>().RemoveAsync("a"u8.ToArray(), CallContext.None));
        Assert.Equal(LimitErrors.NotFound, missing);
    }

    [Theory]
    [InlineData("""{"maxBytes":1048576}""", 1 << 20, 0, false)]
    [InlineData("""{"maxBytes":"1.5 gb","maxWritesPerSecond":50.0,"mode":"Report"}""", 3 << 29, 50, true)]
    [InlineData("\uFEFF{\"max_bytes\":1e3,\"max_writes_per_second\":\"7\"}", 1000, 7, false)]
    [InlineData("""{"folder":"a/","maxBytes":null,"maxWritesPerSecond":5,"mode":"enforce","usage":{}}""", 0, 5, false)]
    public void The_body_of_a_limit_may_be_spelled_in_several_ways(string body, long bytes, long rate, bool reportsOnly)
    {
        FolderLimit limit = LimitReader.Read([1], Encoding.UTF8.GetBytes(body));
        Assert.Equal((bytes, rate, reportsOnly), (limit.MaxBytes, limit.MaxWritesPerSecond, limit.ReportsOnly));
    }

    [Theory]
    [InlineData("", "not a JSON object")]
    [InlineData("[1]", "not a JSON object")]
    [InlineData("""{"bytes":1}""", "'bytes' is not known")]
    [InlineData("""{"maxBytes":-1}""", "'maxBytes' must be")]
    [InlineData("""{"maxBytes":true}""", "'maxBytes' must be")]
    [InlineData("""{"maxWritesPerSecond":0.5}""", "a whole number")]
    [InlineData("""{"mode":"off"}""", "'mode' must be")]
    public void A_bad_body_names_its_fault(string body, string cause) => Assert.Contains(
        cause, Assert.Throws<ProblemException>(() => LimitReader.Read([1], Encoding.UTF8.GetBytes(body))).Message, StringComparison.Ordinal);

    private static FolderLimit LimitOf(string folder, long bytes = 0, long rate = 0) =>
        new(Encoding.UTF8.GetBytes(folder), bytes, rate, ReportsOnly: false);

    private static async Task<EtcdError> ErrorOfAsync(Func<Task> call) => (await Assert.ThrowsAsync<EtcdException>(call)).Error;

    private static async Task PutAsync(AuthNode node, string key, int bytes, CallContext? caller = null) => await node.Keys.PutAsync(
        new PutRequest { Key = AuthNode.Bytes(key), Value = ByteString.CopyFrom(new byte[bytes]) }, caller ?? CallContext.None);
}
