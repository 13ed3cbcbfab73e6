using WebEtcd.Node.Limits;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Services.Keys;

/// <summary>The unfinished runs in the state of this member.</summary>
/// <param name="isForwarding">Whether writes go to another cluster at the moment.</param>
internal sealed class RunLog(
    EtcdStateMachine machine,
    KeyReadBarrier reads,
    Authorizer authorizer,
    FolderGuard folders,
    ulong memberId,
    RunLimits limits,
    Func<bool> isForwarding) : IRunLog
{
    /// <summary>While a transaction is applied, each key takes up to this much.</summary>
    private const long BytesPerKey = 2 * 1024;

    public RunLimits Limits => (isForwarding() ? RunLimits.OtherCluster : limits) with
    {
        RatesOf = folders.RatesOf,
        SizesOf = folders.SizesOf,
        KeyOverheadBytes = FolderUsage.KeyOverheadBytes,
        ValueBytesOf = key => machine.Browser.ValueBytesOf(key),
    };

    public static RunLimits LimitsOf(long maxRequestBytes, long heapBytes) => new(
        Math.Min(maxRequestBytes, Ceilings.Step.Of(heapBytes)), (int)Math.Min(int.MaxValue, Ceilings.Plans.Of(heapBytes) / BytesPerKey))
    {
        WrittenBytes = maxRequestBytes,
    };

    public TimeSpan AdmitStep(IEnumerable<byte[]> puts, bool isOverdue) => folders.AdmitStep(puts, isOverdue);

    public async ValueTask<RunList> ListAsync(CallContext context)
    {
        // Each open page asks with every change of the cluster.
        await (context.IsFromPage ? reads.WaitForStateAsync(context) : reads.WaitAsync(context));

        IReadOnlyList<RunRecord> runs = machine.Runs.All;
        if (!authorizer.IsOn || (runs.Count == 0 && context.IsFromPage))
        {
            return new RunList(authorizer.NameOf(context), memberId, runs);
        }

        await authorizer.RequireUserAsync(context);
        AuthIdentity caller = await authorizer.IdentifyAsync(context);
        string user = caller.User ?? "";
        string token = authorizer.TokenNameOf(context.Token);
        bool isRoot = machine.Auth.State.CheckRoot(caller) is null;

        // A run names keys, which a limited token of the same user may not read.
        ILookup<bool, RunRecord> isShown = runs.ToLookup(run => isRoot || (run.User == user && (!caller.IsLimited || run.Token == token)));
        return new RunList(user, memberId, [.. isShown[true]]) { Hidden = [.. isShown[false]] };
    }
}
