using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Storage;

/// <summary>Maintenance of the member that serves the page, and compaction, which applies to all members.</summary>
internal sealed class StorageChange(IKeyValueService keys, IMaintenanceService maintenance)
{
    /// <summary>The last hash of this member; null before the first hash, and after a failure.</summary>
    public HashKVResponse? Hash { get; private set; }

    public async Task CompactAsync(long revision, CallContext call) =>
        await keys.CompactAsync(new CompactionRequest { Revision = revision, Physical = true }, call);

    /// <summary>Returns the sizes that the member reported before and after, as a sentence.</summary>
    public async Task<string?> DefragmentAsync(CallContext call)
    {
        long before = (await maintenance.StatusAsync(new StatusRequest(), call)).DbSize;
        await maintenance.DefragmentAsync(new DefragmentRequest(), call);
        long after = (await maintenance.StatusAsync(new StatusRequest(), call)).DbSize;
        return $"Defragmented: the database had {Units.Bytes(before)}, and now has {Units.Bytes(after)}.";
    }

    /// <summary>Ends the NOSPACE alarms of all members, and no others: the fence of a takeover is an alarm too. Returns whether there was one.</summary>
    public async Task<bool> EndNoSpaceAsync(CallContext call)
    {
        AlarmResponse active = await maintenance.AlarmAsync(new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Get }, call);
        AlarmMember[] alarms = [.. active.Alarms.Where(alarm => alarm.Alarm == AlarmType.Nospace)];
        foreach (AlarmMember alarm in alarms)
        {
            await maintenance.AlarmAsync(
                new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = alarm.MemberID, Alarm = alarm.Alarm }, call);
        }

        return alarms.Length > 0;
    }

    public async Task HashAsync(long revision, CallContext call)
    {
        Hash = null;
        Hash = await maintenance.HashKvAsync(new HashKVRequest { Revision = revision }, call);
    }
}
