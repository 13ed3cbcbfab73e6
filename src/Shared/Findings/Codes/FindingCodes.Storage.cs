namespace WebEtcd.Shared.Findings;

public static partial class FindingCodes
{
    public static FindingCode NoSpace { get; } = new(
        "no-space", FindingTopic.Storage, FindingScope.Cluster,
        "The NOSPACE alarm is active, so writes that add data are refused.")
    {
        Checks = [CheckNames.Alarms, CheckNames.Space],
    };

    public static FindingCode StoresDiffer { get; } = new(
        "stores-differ", FindingTopic.Storage, FindingScope.Cluster,
        "The CORRUPT alarm is active, because members hold different data, or because it was not disarmed afterwards.")
    {
        Checks = [CheckNames.Hashes, CheckNames.Alarms],
    };

    public static FindingCode HistoriesDiffer { get; } = new(
        "histories-differ", FindingTopic.Storage, FindingScope.Cluster,
        "A member has stopped serving, because it is on a different timeline from its leader.")
    {
        Checks = [CheckNames.Hashes],
    };

    public static FindingCode OtherAlarm { get; } = new(
        "other-alarm", FindingTopic.Storage, FindingScope.Cluster,
        "An alarm of another type is active.")
    {
        Checks = [CheckNames.Alarms],
    };

    public static FindingCode Fenced { get; } = new(
        "fenced", FindingTopic.Storage, FindingScope.Cluster,
        "Another cluster has taken over, and has blocked writes to this one.")
    {
        Checks = [CheckNames.Alarms],
    };

    public static FindingCode StoreNearlyFull { get; } = new(
        "store-nearly-full", FindingTopic.Storage, FindingScope.Member,
        "A member's store uses at least 80 % of its quota.")
    {
        Checks = [CheckNames.Space],
        HiddenBy = ["no-space"],
    };

    public static FindingCode DiskNearlyFull { get; } = new(
        "disk-nearly-full", FindingTopic.Storage, FindingScope.Member,
        "A member's disk has less than 1 GiB free.")
    {
        Checks = [CheckNames.Space],
        HiddenBy = ["no-space"],
    };

    public static FindingCode AddressesRunOut { get; } = new(
        "addresses-run-out", FindingTopic.Storage, FindingScope.Member,
        "A member's store has written half of the 128 TiB that it can address.")
    {
        Checks = [CheckNames.Space],
    };

    public static FindingCode LogCutShort { get; } = new(
        "log-cut-short", FindingTopic.Storage, FindingScope.ThisMember,
        "The member was forced to start although its WAL was cut or missing.");

    public static FindingCode DataDamaged { get; } = new(
        "data-damaged", FindingTopic.Storage, FindingScope.Member,
        "A member has found damage in its data.")
    {
        Checks = [CheckNames.Files],
        HiddenBy = ["repair-waits"],
    };

    public static FindingCode DataUnverified { get; } = new(
        "data-unverified", FindingTopic.Storage, FindingScope.Member,
        "A member cannot read its files to verify them.")
    {
        Checks = [CheckNames.Files],
        HiddenBy = ["data-damaged"],
    };

    public static FindingCode DataDisplaced { get; } = new(
        "data-displaced", FindingTopic.Storage, FindingScope.ThisMember,
        "The member's data directory, its WAL or files that it needs were moved, replaced or deleted while it runs.")
    {
        Checks = [CheckNames.Files],
    };

    public static FindingCode StoreUncompared { get; } = new(
        "store-uncompared", FindingTopic.Storage, FindingScope.Member,
        "Several consecutive attempts to compare a member's store hash have failed.");

    public static FindingCode KeyMemoryNearlyFull { get; } = new(
        "key-memory-nearly-full", FindingTopic.Storage, FindingScope.Cluster,
        "The keys take most of the memory that the smallest member has for them.")
    {
        Checks = [CheckNames.Space],
        HiddenBy = ["no-space"],
    };

    public static FindingCode ConnectionMemoryFull { get; } = new(
        "connection-memory-full", FindingTopic.Storage, FindingScope.ThisMember,
        "The member has refused or closed connections, watchers or dashboard pages for lack of memory.")
    {
        EndsWithoutProof = true,
    };
}
