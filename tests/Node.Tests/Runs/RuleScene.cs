using System.Text;
using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys.Bulk;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Tests.Rest;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Logic.Runs.RunRequest;

namespace WebEtcd.Node.Tests.Runs;

/// <summary>One cell of <see cref="RunRuleTests"/>: a request that would change two keys of /t/ from an old value to a new one.</summary>
internal sealed class RuleScene(SyncHost host, RunRule rule)
{
    private const string Other = "z.txt";

    private static readonly byte[] Target = "/t/"u8.ToArray();

    private readonly string _old = rule == RunRule.Invalid ? "[0]" : "old";
    private readonly string _new = rule switch { RunRule.Invalid => "[0", RunRule.FullFolder => new string('n', 1000), _ => "new" };
    private string _subject = "a.json";
    private long _lease;
    private byte[] _backup = [];

    private string FileText => JsonSerializer.Serialize(new Dictionary<string, string> { [_subject] = _new, [Other] = _new });

    /// <summary>Returns the refusal, or the state of the first key followed by its marks and the verdict.</summary>
    public async Task<string> ObserveAsync(string kind, RunEntrance entrance)
    {
        await host.ResetAsync();
        if (rule is RunRule.Lock or RunRule.Lease)
        {
            _lease = (await host.Node.Leases.GrantAsync(new LeaseGrantRequest { TTL = 3600 }, host.Root)).ID;
            _subject = rule == RunRule.Lock ? QueueKey.Hex(_lease) : _subject;
        }

        RunRequest request = await ArrangeAsync(kind);
        string before = await host.AllAsync();
        host.Bench.BeforeStep = rule == RunRule.Verdict ? _ => host.PutAsync($"/t/{_subject}=other") : null;
        if (rule == RunRule.FullFolder)
        {
            // The rate makes each key a step, and the first one fits.
            long used = (await LimitAsync(1 << 30, 0)).LiveBytes;
            await LimitAsync(used + 1500, 1);
        }

        (string? refusal, string marks) = entrance == RunEntrance.Route ? await SendAsync(request) : await ClickAsync(request);
        await host.SendAsync("DELETE limits//t/");
        if (refusal is not null)
        {
            Assert.Equal(before, await host.AllAsync());
            return refusal;
        }

        RangeRequest subject = new() { Key = AuthNode.Bytes("/t/" + _subject) };
        KeyValue? now = (await host.Node.Keys.RangeAsync(subject, host.Root)).Kvs.FirstOrDefault();
        string state = now?.Value.ToStringUtf8() switch { null => "gone", var text => text == _old ? "old" : text == _new ? "new" : text };
        return state + (now is { Lease: not 0 } ? "+lease" : "") + marks;
    }

    private static string MarksOf(bool breaks, bool isPartial) => (breaks ? " marked" : "") + (isPartial ? " partial" : "");

    private async Task<LimitStatus> LimitAsync(long bytes, int rate) =>
        await host.Node.Get<ILimitService>().SetAsync(new FolderLimit(Target, bytes, rate, ReportsOnly: false), host.Root);

    private async Task<long> PutAsync(string folder, string value, long lease = 0, RunMark? mark = null)
    {
        RequestOp Put(string name, long id) =>
            new() { RequestPut = new() { Key = AuthNode.Bytes(folder + name), Value = AuthNode.Bytes(value), Lease = id } };
        CallContext call = mark is null ? host.Root : host.Root.InRun(mark, new RunStep());
        return (await host.Node.Keys.TxnAsync(new TxnRequest { Success = { Put(_subject, lease), Put(Other, 0) } }, call)).Header.Revision;
    }

    private async Task<RunRequest> ArrangeAsync(string kind)
    {
        await PutAsync("/s/", _new);
        long earlier = await PutAsync("/t/", _new);
        _backup = kind == nameof(RestoreBackup) ? await host.BackUpAsync() : [];
        var mark = RunMark.Create(RunKind.Import, earlier);
        long last = await PutAsync("/t/", _old, _lease, mark);
        KeyFile file = KeyFiles.Read("a.json", Encoding.UTF8.GetBytes(FileText));
        FolderChange change = new([], Target);
        Copy copy = new(RunBench.Folder("/s/"), Target, new CopyOptions(Removes: false, Overwrites: true, KeepsLeases: false));
        return kind switch
        {
            nameof(Delete) => new Delete(KeyScope.Of(Target)),
            nameof(Copy) => copy,
            nameof(Promote) => new Promote(copy.Scope, Target),
            nameof(Import) => new Import(file, change, Overwrites: true),
            nameof(CompareFile) => new CompareFile(file, change),
            nameof(Prune) => new Prune(file, change, ReplacesAll: false),
            nameof(Replace) => new Replace(new ReplaceAction { Scope = RunIntents.Of(KeyScope.Of(Target)), Find = _old, Replacement = _new }),
            nameof(RestoreHistory) => new RestoreHistory(Target, earlier, ReplacesAll: false),
            nameof(RestoreBackup) => new RestoreBackup(
                Target, await host.Node.Get<IBackupReadService>().CompareUploadAsync(new("b", Target), new MemoryStream(_backup), host.Root)),
            nameof(UndoRevision) => new UndoRevision(last),
            nameof(UndoRun) => new UndoRun(mark),
            nameof(Finish) => new Finish(await CutShortAsync(copy)),
            _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "This kind has no scene."),
        };
    }

    /// <summary>Two further keys fill the only step that is written.</summary>
    private async Task<UnfinishedRun> CutShortAsync(Copy copy)
    {
        string large = new('x', 800_000);
        await host.PutAsync($"/s/!1={large}");
        await host.PutAsync($"/s/!2={large}");
        BulkRunner cut = await host.Bench.RunAsync(await host.Bench.PlanAsync(copy), steps: 2);
        return await host.Bench.Service.FindAsync(cut.Mark!, host.Root);
    }

    private async Task<(string? Refusal, string Marks)> SendAsync(RunRequest request)
    {
        (string target, byte[]? body) = request switch
        {
            Import => ("import//t?overwrite&", Encoding.UTF8.GetBytes(FileText)),
            Prune => ("import//t?overwrite&prune&", Encoding.UTF8.GetBytes(FileText)),
            Replace => ("replace//t?", JsonSerializer.SerializeToUtf8Bytes(new { find = _old, with = _new })),
            RestoreHistory past => ($"restore//t?revision={past.Revision}&", null),
            RestoreBackup => ("restore//t?", _backup),
            UndoRun undo => ($"runs/{undo.Mark}/undo?", null),
            Finish finish => ($"runs/{finish.Run.Mark}/finish?", null),
            _ => throw new ArgumentOutOfRangeException(nameof(request), "No route takes this request."),
        };
        SyncAnswer plan = await host.SendBytesAsync($"POST {target}dryRun", body);
        JsonElement[] rows = [.. plan.Json.GetProperty("keys").EnumerateArray()];
        Assert.Contains($"\"+{_new}\"", rows.Single(row => row.GetProperty("key").ValueEquals("/t/" + Other)).GetProperty("diff").GetRawText());
        Assert.Contains(rows, row => row.GetProperty("key").ValueEquals("/t/" + _subject));

        SyncAnswer answer = await host.SendBytesAsync($"POST {target.TrimEnd('&', '?')}", body);
        Assert.Equal(answer.Headers.GetValueOrDefault("Etcd-Run"), answer["run"]);
        return (answer["code"], MarksOf(rows.Any(static row => row.TryGetProperty("breaks", out _)), answer["partial"] is not null));
    }

    /// <summary>Keeps the ticks that the page sets. In a choice it ticks every row.</summary>
    private async Task<(string? Refusal, string Marks)> ClickAsync(RunRequest request)
    {
        PageRuns page = new PageServices(host.Services, new DashboardRestrictions()).Runs;
        BulkPlan plan = await page.PlanAsync(request, host.Root);
        Assert.Contains(plan.Keys, key => ByteString.CopyFrom(key.Key).ToStringUtf8() == "/t/" + _subject);
        HashSet<PlannedKey> ticked = [.. plan.IsChoice ? plan.Writes : new ExcludedRows().TickedOf(plan)];
        BulkPlan chosen = plan.ChooseOffered(ticked.Contains);
        try
        {
            BulkRunner run = await page.StartAsync(chosen, host.Root);
            await run.Ended;
            Assert.Null(run.Failure);
            return (null, MarksOf(plan.Keys.Any(static key => key.Breaks is not null), RunVerdict.Of(chosen, run) is RunVerdict.Partial));
        }
        catch (EtcdException refusal) when (LimitErrors.IsFull(refusal.Error))
        {
            return ("folder_full", "");
        }
    }
}
