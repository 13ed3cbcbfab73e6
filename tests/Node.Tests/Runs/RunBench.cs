using System.Text;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Runs;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tests.Runs;

/// <summary>Plans and runs on the services of a complete member. A run can be cut short, as by the death of its node.</summary>
internal sealed class RunBench : IKeyValueService
{
    private readonly AuthNode _node;

    /// <param name="memberId">Lets the runs count as those of another member with the same state.</param>
    public RunBench(AuthNode node, CallContext? caller = null, TimeProvider? time = null, ulong? memberId = null)
    {
        _node = node;
        Call = new CallContext { Token = caller?.Token, Origin = new CallOrigin(ChangeSource.Rest, "10.0.0.7", "tester/1") }.WithNote(caller?.Note ?? "");
        IRunLog log = memberId is { } id ? new LogOfMember(node.Get<IRunLog>(), id) : node.Get<IRunLog>();
        Service = new RunService(
            this, node.Get<IKeyBrowserService>(), node.Leases, node.Get<IAccessService>(), log, node.Get<IChangeLogService>(),
            time ?? TimeProvider.System, node.Get<MemoryBudget>(), new FileConversions(node.Get<Ledger>()));
    }

    public CallContext Call { get; }

    public RunService Service { get; }

    /// <summary>The steps that succeed before all others fail.</summary>
    public int StepsLeft { get; set; } = int.MaxValue;

    /// <summary>Awaited before each step with writes is passed to the member.</summary>
    public Func<TxnRequest, Task>? BeforeStep { get; set; }

    public static KeyScope Folder(string name) => KeyScope.Of(Encoding.UTF8.GetBytes(name));

    public async Task PutAsync(params IEnumerable<(string Key, string Value)> pairs)
    {
        foreach ((string Key, string Value)[] chunk in pairs.Chunk(100))
        {
            IEnumerable<PutRequest> puts = chunk.Select(pair => new PutRequest { Key = AuthNode.Bytes(pair.Key), Value = AuthNode.Bytes(pair.Value) });
            await _node.Keys.TxnAsync(new TxnRequest { Success = { puts.Select(put => new RequestOp { RequestPut = put }) } }, Call);
        }
    }

    public async Task DeleteAsync(string key) => await _node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = AuthNode.Bytes(key) }, Call);

    public async Task<(string Key, string Value)[]> AllAsync() =>
    [
        .. (await _node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("\0"), RangeEnd = AuthNode.Bytes("\0") }, Call)).Kvs
            .Select(kv => (kv.Key.ToStringUtf8(), kv.Value.ToStringUtf8())),
    ];

    public Task<BulkPlan> PlanCopyAsync(string from, string to, bool removes = true) =>
        PlanAsync(new RunRequest.Copy(Folder(from), Encoding.UTF8.GetBytes(to), new CopyOptions(removes, Overwrites: true, KeepsLeases: true)));

    public Task<BulkPlan> PlanAsync(RunRequest request) => Service.PlanAsync(request, sources: null, Call);

    public Task<BulkPlan> PlanAsync(RunAction action) => PlanAsync(RunRequest.Of(action));

    public Task<BulkPlan> PlanUndoAsync(BulkRunner run) => PlanAsync(new RunRequest.UndoRun(run.Mark!));

    public async Task<BulkPlan> PlanFinishAsync() => await PlanAsync(new RunRequest.Finish(Assert.Single(await Service.ListAsync(Call))));

    /// <summary>Runs a plan, and cuts it short after some steps.</summary>
    public async Task<BulkRunner> RunAsync(BulkPlan plan, int steps = int.MaxValue)
    {
        StepsLeft = steps;
        BulkRunner run = await Service.RunAsync(plan, Call);
        Assert.True(run.Failure is null || StepsLeft < 0, run.Failure?.Message);
        StepsLeft = int.MaxValue;
        return run;
    }

    public async ValueTask<TxnResponse> TxnAsync(TxnRequest request, CallContext context)
    {
        if (context.RunStep is not null && request.Success.Count > 0)
        {
            await (--StepsLeft < 0 ? throw new EtcdException(EtcdErrors.Stopped) : BeforeStep?.Invoke(request) ?? Task.CompletedTask);
        }

        return await _node.Keys.TxnAsync(request, context);
    }

    public ValueTask<RangeResponse> RangeAsync(RangeRequest request, CallContext context) => _node.Keys.RangeAsync(request, context);

    public ValueTask<PutResponse> PutAsync(PutRequest request, CallContext context) => throw new NotSupportedException();

    public ValueTask<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, CallContext context) => throw new NotSupportedException();

    public ValueTask<CompactionResponse> CompactAsync(CompactionRequest request, CallContext context) => throw new NotSupportedException();

    private sealed class LogOfMember(IRunLog log, ulong memberId) : IRunLog
    {
        public RunLimits Limits => log.Limits;

        public TimeSpan AdmitStep(IEnumerable<byte[]> puts, bool isOverdue) => log.AdmitStep(puts, isOverdue);

        public async ValueTask<RunList> ListAsync(CallContext context) => await log.ListAsync(context) with { MemberId = memberId };
    }
}
