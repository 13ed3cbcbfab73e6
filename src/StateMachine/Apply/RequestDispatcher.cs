using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Limits;

namespace WebEtcd.StateMachine.Apply;

/// <summary>Passes each admitted request to the code that executes it.</summary>
internal sealed class RequestDispatcher(
    Admission admission, Quota quota, BackendApplier backend, FollowRequests followRequests, LimitStore limits)
{
    private static readonly ApplyResult _overQuota = ApplyResult.Failed(EtcdErrors.NoSpace) with { RaisesNoSpaceAlarm = true };

    public ApplyResult Apply(InternalRaftRequest request, in ApplyContext context)
    {
        long growth = Growth.Of(request);
        if (admission.FindRefusal(request, takesSpace: growth > 0) is { } refusal)
        {
            return ApplyResult.Failed(refusal);
        }

        // Each member has its own quota and its own used space. So these may change the response, but never the effect.
        long shortfall = quota.ShortfallFor(growth);
        ApplyResult result = Execute(request, context);
        return shortfall > 0 && result.Error is null ? _overQuota : result;
    }

    private ApplyResult Execute(InternalRaftRequest request, in ApplyContext context) => request switch
    {
        { Put: { } put } => backend.Put(put, context),
        { Txn: { } txn } => backend.Txn(txn, context),
        { DeleteRange: { } deletion } => backend.DeleteRange(deletion, context),
        { Range: { } range } => backend.Range(range),
        { Compaction: { } compaction } => backend.Compaction(compaction),
        { LeaseGrant: { } grant } => backend.LeaseGrant(grant, context),
        { LeaseRevoke: { } revocation } => backend.LeaseRevoke(revocation, context),
        { LeaseCheckpoint: { } checkpoint } => backend.LeaseCheckpoint(checkpoint),
        { Alarm: { } alarm } => backend.Alarm(alarm),
        { ClusterVersionSet: { } version } => backend.ClusterVersionSet(version),
        { ClusterMemberAttrSet: { } attributes } => backend.ClusterMemberAttrSet(attributes),
        { DowngradeInfoSet: { } downgrade } => backend.DowngradeInfoSet(downgrade),
        { Follow: { } follow } => followRequests.Apply(follow, context),
        { FolderLimit: { } limit } =>
            limits.Apply(limit, context.Header) is { } error ? ApplyResult.Failed(error) : ApplyResult.Ok(new EmptyResponse()),
        { DowngradeVersionTest: not null } => ApplyResult.Ok(new EmptyResponse()),
        _ => backend.Auth(request, context),
    };
}
