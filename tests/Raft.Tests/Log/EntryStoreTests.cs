using System.Runtime.CompilerServices;

namespace WebEtcd.Raft.Tests;

public sealed class EntryStoreTests
{
    private static readonly ConfState Voters = new() { Voters = [1, 2, 3] };

    [Theory]
    [InlineData(0)]
    [InlineData(200)]
    public void Large_payloads_of_removed_entries_can_be_collected(int smallCount)
    {
        var storage = new EntryStore(0, 0, Voters);
        Append(storage, smallCount, payloadBytes: 1);
        storage.DropThrough(storage.LastIndex);
        WeakReference[] payloads = Append(storage, count: 10, payloadBytes: 1_000_000);
        storage.DropThrough(storage.LastIndex - 1);
        GC.Collect();
        Assert.Equal([9], Enumerable.Range(0, 10).Where(position => payloads[position].IsAlive));
        Assert.Equal(1_000_000, storage.PayloadBytes(storage.LastIndex));

        [MethodImpl(MethodImplOptions.NoInlining)]
        static WeakReference[] Append(EntryStore storage, int count, int payloadBytes)
        {
            byte[][] payloads = [.. Enumerable.Range(0, count).Select(_ => new byte[payloadBytes])];
            storage.Write([.. payloads.Select((payload, position) => new Entry(1, storage.LastIndex + 1 + (ulong)position, EntryType.Normal, payload))]);
            return [.. payloads.Select(payload => new WeakReference(payload))];
        }
    }

    [Fact]
    public void Entries_that_were_read_do_not_change_when_the_log_is_truncated()
    {
        EntryStore storage = FiveEntries();
        IReadOnlyList<Entry> before = storage.Read(4, 5);
        storage.Write(Entries.Of(5, 9, 9, 9));
        storage.Write(Entries.Of(4, 10));
        storage.Write(Entries.Of(5, 11, 11));
        Assert.Equal([2UL, 2UL], before.Select(entry => entry.Term));
    }

    [Fact]
    public void Snapshots_are_recorded_and_older_ones_ignored()
    {
        EntryStore storage = FiveEntries();
        storage.RecordSnapshot(5, Voters);
        storage.RecordSnapshot(4, new ConfState());
        Assert.Equal(new SnapshotMetadata(5, 2, Voters), storage.RequestSnapshot()!.Metadata);
        Assert.Throws<RaftInvariantException>(() => storage.RecordSnapshot(9, Voters));
    }

    [Fact, Trait("Rule", "27")]
    public void A_snapshot_before_removed_entries_is_not_handed_out()
    {
        EntryStore storage = FiveEntries();
        storage.RecordSnapshot(4, Voters);
        storage.DropThrough(5);
        Assert.False(storage.IsSnapshotWanted);
        Assert.Null(storage.RequestSnapshot());
        Assert.True(storage.IsSnapshotWanted);
        storage.RecordSnapshot(4, Voters);
        Assert.True(storage.IsSnapshotWanted);

        storage.RecordSnapshot(5, Voters);
        Assert.False(storage.IsSnapshotWanted);
        Assert.Equal(5UL, storage.RequestSnapshot()!.Metadata.Index);
    }

    [Fact]
    public void A_snapshot_from_the_leader_replaces_everything_and_an_older_one_is_refused()
    {
        EntryStore storage = FiveEntries();
        storage.RestartAt(new Snapshot(new SnapshotMetadata(9, 8, new ConfState { Voters = [7] }), default));
        Assert.Equal((10UL, 9UL), (storage.FirstIndex, storage.LastIndex));
        Assert.Equal([7UL], storage.RequestSnapshot()!.Metadata.ConfState.Voters);
        Assert.Throws<RaftInvariantException>(() => storage.RestartAt(new Snapshot(new SnapshotMetadata(8, 8, Voters), default)));
    }

    [Fact]
    public void A_long_life_of_appending_and_compacting_reads_right_at_every_step()
    {
        const int Seed = 5;
        var random = new Random(Seed);
        var storage = new EntryStore(0, 0, Voters);
        var model = new SortedDictionary<ulong, ulong>();
        ulong first = 1UL;
        for (int step = 0; step < 5000; step++)
        {
            ulong last = model.Count == 0 ? first - 1 : model.Keys.Last();
            if (random.Next(10) == 0 && last >= first)
            {
                first = first + (ulong)random.NextInt64((long)(last - first + 1)) + 1;
                storage.DropThrough(first - 1);
                model.Keys.Where(index => index < first).ToList().ForEach(index => model.Remove(index));
                continue;
            }

            ulong from = random.Next(4) == 0 ? first + (ulong)random.NextInt64((long)(last + 2 - first)) : last + 1;
            Entry[] added = Entries.Of(from, [.. Enumerable.Repeat((ulong)step + 1, random.Next(1, 40))]);
            storage.Write(added);
            model.Keys.Where(index => index >= from).ToList().ForEach(index => model.Remove(index));
            Array.ForEach(added, entry => model[entry.Index] = entry.Term);
            IReadOnlyList<Entry> entries = storage.Read(first, storage.LastIndex);
            Assert.True(model.SequenceEqual(entries.Select(entry => KeyValuePair.Create(entry.Index, entry.Term))), $"seed {Seed}, step {step}");
        }
    }

    [Fact]
    public void A_snapshot_can_be_recorded_again_but_only_a_newer_one_can_be_applied()
    {
        EntryStore storage = FiveEntries();
        storage.RecordSnapshot(2, new ConfState());
        storage.RecordSnapshot(2, Voters);
        Snapshot snapshot = storage.RequestSnapshot()!;
        Assert.Same(Voters, snapshot.Metadata.ConfState);
        Assert.Throws<RaftInvariantException>(() => storage.RestartAt(snapshot));

        storage.DropThrough(3);
        storage.RequestSnapshot();
        storage.RestartAt(new Snapshot(new SnapshotMetadata(7, 3, Voters), default));
        Assert.NotNull(storage.RequestSnapshot());
        Assert.Equal((7UL, 0L, false), (storage.LastIndex, storage.Bytes, storage.IsSnapshotWanted));
    }

    [Theory, Trait("Rule", "22")]
    [InlineData(1, EntryType.Normal, 0, 4)]
    [InlineData(128, EntryType.Normal, 0, 5)]
    [InlineData(1, EntryType.ConfChangeV2, 0, 6)]
    [InlineData(1, EntryType.Normal, 127, 133)]
    [InlineData(1, EntryType.Normal, 128, 135)]
    public void A_size_limit_counts_the_encoded_bytes(ulong term, EntryType type, int payloadBytes, ulong encoded)
    {
        var storage = new EntryStore(0, 0, Voters);
        storage.Write([new Entry(term, 1, type, new byte[payloadBytes]),
            new Entry(term, 2, type, new byte[payloadBytes])]);
        for (ulong packed = 0; packed <= 2; packed++)
        {
            storage.Pack(packed, 1);
            ulong[] limits = [0, (2 * encoded) - 1, 2 * encoded];
            Assert.Equal([1, 1, 2], limits.Select(limit => storage.Read(1, 2, limit).Count));
        }
    }

    private static EntryStore FiveEntries()
    {
        var storage = new EntryStore(0, 0, Voters);
        storage.Write(Entries.Of(1, 1, 1, 1, 2, 2));
        return storage;
    }
}
