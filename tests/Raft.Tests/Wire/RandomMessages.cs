namespace WebEtcd.Raft.Tests;

internal static class RandomMessages
{
    private static readonly MessageType[] Types =
        [.. Enum.GetValues<MessageType>().Where(type => (int)type is not (10 or 11))];

    public static Message Next(Random random) => new()
    {
        Type = Types[random.Next(Types.Length)],
        To = Number(random),
        From = Number(random),
        Term = Number(random),
        LogTerm = Number(random),
        Index = Number(random),
        Commit = Number(random),
        Vote = Number(random),
        Reject = random.Next(2) == 0,
        RejectHint = Number(random),
        Context = Bytes(random),
        Entries = [.. Enumerable.Range(0, random.Next(4)).Select(_ => NextEntry(random))],
        Snapshot = random.Next(4) == 0 ? NextSnapshot(random) : null,
    };

    private static Entry NextEntry(Random random) =>
        new(Number(random), Number(random), random.Next(3) == 0 ? EntryType.ConfChangeV2 : EntryType.Normal, Bytes(random));

    private static Snapshot NextSnapshot(Random random)
    {
        var state = new ConfState { Voters = Ids(random), Learners = Ids(random) };
        return new Snapshot(new SnapshotMetadata(Number(random), Number(random), state), Bytes(random));
    }

    private static ulong[] Ids(Random random) => [.. Enumerable.Range(0, random.Next(4)).Select(_ => Number(random))];

    private static byte[] Bytes(Random random)
    {
        byte[] bytes = new byte[random.Next(3) == 0 ? 0 : random.Next(200)];
        random.NextBytes(bytes);
        return bytes;
    }

    /// <summary>Numbers of every encoded length.</summary>
    private static ulong Number(Random random) => random.Next(4) == 0 ? 0 : (ulong)random.NextInt64() >> random.Next(64) << random.Next(2);
}
