using WebEtcd.Node.Limits;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Services.Keys;

/// <summary>
/// Rejects writes that would exceed the quota or for which this member's disk or address range or a voter's memory is too full, before they are
/// proposed, and raises the NOSPACE alarm. The quota is checked again when a write is applied.
/// </summary>
internal sealed class QuotaCheck(
    EtcdStateMachine stateMachine,
    NodeStorage storage,
    Proposer proposer,
    ResponseHeaders headers,
    FolderGuard? limits,
    IndexMemory? memory)
{
    private int _isProposing;

    public IndexMemory? Memory => memory;

    /// <exception cref="EtcdException">There is no space for the request.</exception>
    public void Check(InternalRaftRequest request)
    {
        EtcdError? full = storage.IsDiskFull || storage.IsOutOfAddresses ? EtcdErrors.NoSpace : memory is { IsFull: true } ? memory.NoSpace : null;
        EtcdError? error = full is not null && EtcdStateMachine.TakesSpace(request) ? full : stateMachine.CheckQuota(request);
        if (error is not null)
        {
            // A folder with a limit of bytes must not stop the writes of all others.
            if (limits?.HasByteLimit(request) != true)
            {
                RaiseAlarm();
            }

            throw new EtcdException(error);
        }

        if (memory?.CanWrite(request.CalculateSize()) == false)
        {
            throw new EtcdException(memory.WriteTooLarge);
        }
    }

    /// <summary>Proposes the NOSPACE alarm, unless such a proposal is in progress. If the proposal fails, the next rejected write repeats it.</summary>
    public void RaiseAlarm()
    {
        if (Interlocked.Exchange(ref _isProposing, 1) == 0)
        {
            _ = Task.Run(RaiseAlarmAsync);
        }
    }

    private async Task RaiseAlarmAsync()
    {
        var alarmRequest = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = headers.MemberId, Alarm = AlarmType.Nospace };
        try
        {
            await proposer.ProposeAsNodeAsync<AlarmResponse>(new InternalRaftRequest { Alarm = alarmRequest }, CancellationToken.None);
        }
        catch (EtcdException)
        {
            // The node is stopping or has no leader. The next rejected write tries again.
        }
        finally
        {
            Volatile.Write(ref _isProposing, 0);
        }
    }
}
