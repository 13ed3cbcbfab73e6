using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Services.Keys;

/// <summary>
/// Raises the NOSPACE alarm of this member while its disk is full, and disarms it when there is space again. (An alarm of the quota stays until a client disarms it.)
/// Also raises it while the memory for keys is full or the store is out of addresses, since the writes
/// may come through other members. That alarm stays too.
/// Disarms the alarm of a member that was removed. That is an ordinary request, so members of every release apply it alike.
/// </summary>
internal sealed partial class FullDiskMonitor(
    EtcdStateMachine stateMachine,
    NodeStorage storage,
    QuotaCheck quota,
    Proposer proposer,
    ResponseHeaders headers,
    MonotonicClock clock,
    ILogger<FullDiskMonitor> logger,
    IndexMemory? memory) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private bool _isFullDiskLogged;

    private bool IsAlarmRaised => stateMachine.Alarms.Get(AlarmType.Nospace).Any(alarm => alarm.MemberID == headers.MemberId);

    public void CheckMemory()
    {
        bool isLearner = stateMachine.Membership.Find(headers.MemberId) is { IsLearner: true };
        if (memory is not null && memory.Observe(isLearner) && !IsAlarmRaised)
        {
            quota.RaiseAlarm();
        }
    }

    public void CheckAddresses()
    {
        if (storage.IsOutOfAddresses && !IsAlarmRaised)
        {
            quota.RaiseAlarm();
        }
    }

    public async Task DisarmRemovedMembersAsync(CancellationToken cancellation)
    {
        foreach (AlarmMember alarm in stateMachine.Alarms.Get(AlarmType.Nospace).Where(alarm => stateMachine.Membership.IsRemoved(alarm.MemberID)))
        {
            await TryDisarmAsync(alarm.MemberID, cancellation);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, clock.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            CheckMemory();
            CheckAddresses();
            if (storage.WasDiskFull)
            {
                storage.CheckFreeSpace();
                await UpdateAlarmAsync(stoppingToken);
            }

            await DisarmRemovedMembersAsync(stoppingToken);
        }
    }

    private async Task UpdateAlarmAsync(CancellationToken cancellation)
    {
        bool isRaised = IsAlarmRaised;
        if (storage.IsDiskFull)
        {
            if (!_isFullDiskLogged)
            {
                _isFullDiskLogged = true;
                IsFull();
            }

            if (!isRaised)
            {
                quota.RaiseAlarm();
            }

            return;
        }

        // An alarm of the quota or the memory stays until a client disarms it.
        bool isWithinQuota = stateMachine.QuotaBytes == 0 || stateMachine.QuotaUsedBytes < stateMachine.QuotaBytes;
        if (isRaised && isWithinQuota && memory is not { IsFull: true } && !await TryDisarmAsync(headers.MemberId, cancellation))
        {
            return;
        }

        storage.ResetWasDiskFull();
        if (_isFullDiskLogged || isRaised)
        {
            _isFullDiskLogged = false;
            HasRoom();
        }
    }

    private async Task<bool> TryDisarmAsync(ulong memberId, CancellationToken cancellation)
    {
        var disarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = memberId, Alarm = AlarmType.Nospace };
        try
        {
            await proposer.ProposeAsNodeAsync<AlarmResponse>(new InternalRaftRequest { Alarm = disarm }, cancellation);
            return true;
        }
        catch (EtcdException)
        {
            return false; // no leader; the next tick retries
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "The disk is full: writes are rejected with a NOSPACE alarm. Free space on the disk, or delete keys, compact and defragment; writes then resume automatically")]
    private partial void IsFull();

    [LoggerMessage(Level = LogLevel.Information, Message = "The disk has free space again; writes resume")]
    private partial void HasRoom();
}
