using System.Globalization;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>Reports alarms, and warns before they occur: stores near their quota or the end of their addresses, and nearly full disks.</summary>
internal static class StorageChecks
{
    public const string RestoreAllMembers =
        "Stop the clients, save a backup with 'etcdctl snapshot save', and restore all members from it with 'webetcd snapshot restore'.";

    private const double NearlyFullShare = 0.8;
    private const long MinFreeDiskBytes = 1L << 30;

    public static IEnumerable<Finding> Of(ClusterView view)
    {
        if (view.Alarms.Any(alarm => alarm.MemberId == Fence.MemberId))
        {
            yield return Fence.Finding;
        }

        IEnumerable<AlarmView> ofMembers = view.Alarms.Where(alarm => alarm.MemberId != Fence.MemberId);
        foreach (IGrouping<string, AlarmView> alarm in ofMembers.GroupBy(alarm => alarm.Type.ToUpperInvariant()))
        {
            string names = ClusterFindings.NamesOf(view.Members.Where(member => alarm.Any(raised => raised.MemberId == member.MemberId)));
            Finding finding = OfAlarm(view, alarm.Key, names.Length > 0 ? names : "a removed member");

            // The ID 0 stands for the whole cluster.
            yield return alarm.Key switch
            {
                "CORRUPT" when alarm.Any(raised => raised.MemberId == 0) =>
                    finding with { Cause = "The stores of the members differ, and no quorum of them has the same one." },
                "CORRUPT" when names.Length == 0 => finding with
                {
                    Title = "An old alarm is left: writes are refused",
                    Cause = "The CORRUPT alarm does not name any current member. An alarm stays active when its member is removed.",
                    NextStep = RecoverySteps.Disarm([]).ToString(),
                },
                _ => finding,
            };
        }

        bool isFull = view.Alarms.Any(IsNoSpace);
        foreach (MemberView member in view.Members.Where(member => member.Reachable))
        {
            if (!isFull && IsNearQuota(member))
            {
                yield return NearlyFullStore(member);
            }

            if (!isFull && member.Storage.DiskFreeBytes is > 0 and < MinFreeDiskBytes)
            {
                yield return NearlyFullDisk(member);
            }

            if (IsShortOfAddresses(member))
            {
                yield return AddressesRunOut(member);
            }
        }
    }

    public static bool IsNoSpace(AlarmView alarm) => alarm.Type.Equals("NOSPACE", StringComparison.OrdinalIgnoreCase);

    public static bool IsNearQuota(MemberView member) =>
        member.Store.QuotaBytes > 0 && member.Store.SizeInUseBytes >= member.Store.QuotaBytes * NearlyFullShare;

    public static bool IsShortOfAddresses(MemberView member) => member.Storage.StoreWrittenBytes >= StorageView.MaxWrittenBytes / 2;

    private static Finding OfAlarm(ClusterView view, string type, string members) => type switch
    {
        "NOSPACE" => NoSpaceFinding.Of(view, members),
        "CORRUPT" => new Finding(
            FindingLevel.Error,
            FindingCodes.StoresDiffer,
            "Members hold different data: writes are refused",
            $"The store of {members} differs from the stores of the other members.",
            $"The member that differs may have the newest writes. {RecoverySteps.AskDoctor}"),
        _ => new Finding(FindingLevel.Error, FindingCodes.OtherAlarm, $"Alarm {type}", $"Raised by {members}.", "Run etcdctl alarm list to see the alarm, and etcdctl alarm disarm to clear it."),
    };

    private static Finding NearlyFullStore(MemberView member) => new(
        FindingLevel.Warning,
        FindingCodes.StoreNearlyFull,
        $"The store of {member.NameOrId()} is nearly full",
        string.Create(CultureInfo.InvariantCulture, $"It uses {member.Store.SizeInUseBytes * 100 / member.Store.QuotaBytes} % of its quota. At 100 %, writes are refused."),
        "Compact and defragment on the Storage page, or restart the member with a larger --quota-backend-bytes.")
    {
        Subject = member.NameOrId(),
        Blames = Blame.Growth,
    };

    private static Finding AddressesRunOut(MemberView member)
    {
        long written = member.Storage.StoreWrittenBytes;
        bool isRefusing = written >= StorageView.RefusedFromWrittenBytes;
        return new Finding(
            isRefusing ? FindingLevel.Error : FindingLevel.Warning,
            FindingCodes.AddressesRunOut,
            $"The store of {member.NameOrId()} {(isRefusing ? "has run" : "will run")} out of addresses",
            string.Create(CultureInfo.InvariantCulture, $"It has written {written >> 40} TiB in its life. "
                + $"From {StorageView.RefusedFromWrittenBytes >> 40} TiB on, writes are refused. "
                + $"Deleting keys, defragmenting and replacing the member do not lower that figure."),
            RestoreAllMembers)
        {
            Subject = member.NameOrId(),
        };
    }

    private static Finding NearlyFullDisk(MemberView member) => new(
        FindingLevel.Warning,
        FindingCodes.DiskNearlyFull,
        $"The disk of {member.NameOrId()} is nearly full",
        string.Create(CultureInfo.InvariantCulture, $"{member.Storage.DiskFreeBytes >> 20} MiB are free on the disk that holds its data. "
            + $"When the disk is full, writes are refused."),
        "Free space on that disk, or stop the member and move its data directory to a larger disk.")
    {
        Subject = member.NameOrId(),
    };
}
