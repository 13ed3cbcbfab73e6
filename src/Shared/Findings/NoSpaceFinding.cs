using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Findings;

/// <summary>What keeps the writes of a cluster with a NOSPACE alarm from continuing.</summary>
public enum SpaceShortage
{
    /// <summary>No member that answers is short of quota, disk or addresses.</summary>
    NoneSeen,

    QuotaOrDisk,

    /// <summary>Only a restore helps, whatever else is short.</summary>
    Addresses,
}

/// <summary>Describes the NOSPACE alarm by what is short now. The alarm outlasts its cause, and further deletions would then be for nothing.</summary>
internal static class NoSpaceFinding
{
    private const string StillWorks = "Reads and deletes still work.";

    /// <param name="raisers">The names of the members that have raised the alarm.</param>
    public static Finding Of(ClusterView view, string raisers)
    {
        // etcdctl ends all alarms, also a fence and an alarm for damage.
        string end = view.Alarms.All(StorageChecks.IsNoSpace)
            ? SpaceAdvice.EndAlarm
            : "end this alarm on the Storage page, which leaves the other alarms active";
        if (Answering(static member => member.Storage.StoreWrittenBytes >= StorageView.RefusedFromWrittenBytes) is { } exhausted)
        {
            return Short(SpaceShortage.Addresses, $"The store of {exhausted} has run out of addresses.", StorageChecks.RestoreAllMembers);
        }

        if (Answering(static member => member.Storage.IsDiskFull) is { } full)
        {
            return Short(
                SpaceShortage.QuotaOrDisk,
                $"The disk of {full} is full.",
                "Free space on that disk, or compact and defragment, if necessary after deleting keys. Writes then resume automatically.");
        }

        if (Answering(StorageChecks.IsNearQuota) is { } large)
        {
            return Short(
                SpaceShortage.QuotaOrDisk,
                $"The store of {large} has reached its quota, or is near it.",
                $"{SpaceAdvice.FreeSpace}. Or restart the members with a larger --quota-backend-bytes. Then {end}.");
        }

        if (Answering(StorageChecks.IsShortOfAddresses) is { } old)
        {
            return Short(SpaceShortage.NoneSeen, $"The store of {old} has used more than half of its addresses.", StorageChecks.RestoreAllMembers);
        }

        if (NamesOf(static member => !member.Reachable) is { } silent)
        {
            return Short(
                SpaceShortage.NoneSeen,
                $"The alarm was raised by {raisers}. There is no answer from {silent}, whose space is therefore unknown.",
                $"Find out why there is no answer from {silent}. When all members have room, {end}.");
        }

        // The size of the refused write is not known.
        long? room = view.Members.Where(member => member.Store.QuotaBytes > 0).Min(member => (long?)member.Store.QuotaBytes - member.Store.SizeInUseBytes);
        string limit = room is { } bytes
            ? $" A write that needs more than the {Units.Bytes(bytes)} that are left of the quota raises it again. For such a write, free space first."
            : "";
        return new Finding(
            FindingLevel.Error,
            FindingCodes.NoSpace,
            "There is room, but writes are still refused",
            $"Every member has room now. The NOSPACE alarm of {raisers} stays active until it is ended. {StillWorks}",
            $"To resume writes, {end}.{limit}")
        {
            Blames = Blame.Growth,
        };

        string? Answering(Func<MemberView, bool> isShort) => NamesOf(member => member.Reachable && isShort(member));

        string? NamesOf(Func<MemberView, bool> matches) => view.Members.Any(matches) ? ClusterFindings.NamesOf(view.Members.Where(matches)) : null;
    }

    private static Finding Short(SpaceShortage shortage, string cause, string nextStep) =>
        new(FindingLevel.Error, FindingCodes.NoSpace, SpaceAdvice.NoSpaceTitle, $"{cause} {StillWorks}", nextStep)
        {
            Shortage = shortage,
            Blames = shortage == SpaceShortage.Addresses ? Blame.None : Blame.Growth,
        };
}
