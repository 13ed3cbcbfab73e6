using System.Diagnostics.CodeAnalysis;
using WebEtcd.Node.Consensus;
using WebEtcd.Testing.Consensus;

namespace WebEtcd.Raft.Tests.Worlds;

/// <summary>The effects of inputs outside their member.</summary>
internal sealed class Output
{
    public List<Message> Messages { get; } = [];

    public List<Entry> Applied { get; } = [];

    public List<(int Number, ulong Index)> Reads { get; } = [];
}

/// <summary>Owns a core as the node does, and waits for its disk by the node's <see cref="LogRules"/>.</summary>
internal sealed class WorldMember
{
    private readonly LogRules _rules;
    private readonly GroupSettings _settings;
    private readonly Transcript? _transcript;
    private readonly ChosenRandom _random = new();
    private readonly List<Message> _ownMessages = [];
    private EntryStore _store;
    private RaftNode _node;
    private Ready? _waiting;

    public WorldMember(ulong id, GroupSettings settings, Transcript? transcript = null)
    {
        Id = id;
        _settings = settings;
        _rules = settings.WaitsInElections ? new LogRules() : new WithoutElectionWait();
        _transcript = transcript;
        Disk = settings.FirstDiskOf(id);
        Start();
    }

    public ulong Id { get; }

    public MemberDisk Disk { get; }

    /// <summary>The log that the batches add up to. Between batches, the core's store is ahead of it.</summary>
    public EntryStore Log { get; private set; }

    /// <summary>The state as of the last batch.</summary>
    public MemberState State { get; private set; }

    /// <summary>True while the member accepts only a sync or a crash.</summary>
    public bool WaitsForDisk => _waiting is not null;

    public bool HasDiverged { get; private set; }

    public RaftStatus Status() => _node.Status();

    public void Take(Input input, Output output)
    {
        _transcript?.Add(Id, input);
        _random.Draw = input.Draw;
        Perform(input, output);
        while (!input.IsBatched && !WaitsForDisk && _node.HasReady)
        {
            Begin(_node.Ready(), output);
        }

        _transcript?.Add(_node, _store);
    }

    /// <summary>Also syncs the batches that follow from a sync.</summary>
    public void TakeAndSync(Input input, Output output)
    {
        Take(input, output);
        while (Disk.UnsyncedRecords > 0)
        {
            Take(Input.SyncAll with { Draw = input.Draw }, output);
        }
    }

    public override string ToString() =>
        $"{Id}: {State.Role}, {State.Hard}, last {Log.LastIndex}, voters {string.Join(' ', State.Conf!.Voters)}";

    [MemberNotNull(nameof(_node), nameof(_store), nameof(Log))]
    private void Start()
    {
        Recovered start = Disk.Recover(_settings.UsesStartCommit);
        (_store, _, SnapshotMetadata checkpoint) = start;
        Log = Disk.Recover(_settings.UsesStartCommit).Log;
        _node = new RaftNode(_settings.ConfigOf(Id, start, checkpoint.Index, _random, _transcript));
        State = new MemberState(Id, _node.HardState, RaftRole.Follower, checkpoint.Index, checkpoint.ConfState);
        _waiting = null;
        _ownMessages.Clear();
    }

    private void Perform(Input input, Output output)
    {
        ulong number = (ulong)input.Number;
        Action action = input.Kind switch
        {
            InputKind.Sync => () => Sync(input.Number, output),
            InputKind.Crash => () => Crash(input.Number),
            _ when WaitsForDisk => throw new InvalidOperationException($"{Id} waits for its disk, and got {input}"),
            InputKind.Tick => () => Tick(input.Number),
            InputKind.Timeout => TimeOut,
            InputKind.Campaign => _node.Campaign,
            InputKind.Resign => () => Resign(input.Number),
            InputKind.Receive => () => Step(input.Message!),
            InputKind.ReceiveLate => () => StepLate(input.Message!),
            InputKind.Propose => () => Propose(input),
            InputKind.Read => () => _node.ReadIndex(BitConverter.GetBytes(input.Number)),
            InputKind.Compact => () => Compact(number, output),
            InputKind.Trim => Trim,
            InputKind.AddVoter => () => Propose(ConfChangeType.AddNode, number),
            InputKind.AddLearner => () => Propose(ConfChangeType.AddLearnerNode, number),
            InputKind.Remove => () => Propose(ConfChangeType.RemoveNode, number),
            InputKind.Update => () => Propose(ConfChangeType.UpdateNode, number),
            InputKind.Transfer => () => _node.TransferLeader(number),
            InputKind.ReportConnected => () => _node.ReportConnected(number),
            InputKind.ReportUnreachable => () => _node.ReportUnreachable(number),
            InputKind.ReportEnded => () => _node.ReportEnded(number),
            InputKind.ReportSnapshotDelivered => () => _node.ReportSnapshot(number, delivered: true),
            InputKind.ReportSnapshotLost => () => _node.ReportSnapshot(number, delivered: false),
            _ => throw new ArgumentOutOfRangeException(nameof(input)),
        };
        action();
    }

    private void Tick(int ticks)
    {
        for (int i = 0; i < ticks; i++)
        {
            _node.Tick();
        }
    }

    private void Resign(int delayTicks)
    {
        _node.Resign();
        _node.DelayCampaigns(delayTicks);
    }

    private void TimeOut()
    {
        RaftStatus status = Status();
        if (status.SoftState.Role != RaftRole.Leader)
        {
            bool isVoter = status.ElectionTimeoutTicks > 0;
            Tick(isVoter ? Math.Max(1, status.ElectionTimeoutTicks - status.SilentTicks) : 2 * _settings.ElectionTicks);
        }
    }

    private void StepLate(Message message)
    {
        if (_node.SoftState is { Role: RaftRole.Follower, Leader: not 0 })
        {
            Tick(_settings.ElectionTicks - Status().SilentTicks);
        }

        Step(message);
    }

    private void Step(Message message)
    {
        RaftResult result = _node.Step(message);
        Note(result);
        if (result == RaftResult.HistoryConflict)
        {
            HasDiverged = true;
            _node.Detach();
        }
    }

    private void Propose(Input input)
    {
        byte[] payload = BitConverter.GetBytes(input.Number);
        Array.Resize(ref payload, input.PayloadBytes);
        Note(_node.Propose([.. Enumerable.Repeat<ReadOnlyMemory<byte>>(payload, input.Payloads)]));
    }

    private void Propose(ConfChangeType type, ulong id) => Note(_node.ProposeConfChange(new ConfChange(type, id)));

    private void Note(RaftResult result) => _transcript?.Add("result", (ulong)result);

    private void Crash(int survivingRecords)
    {
        Disk.Crash(survivingRecords);
        Start();
    }

    private void Trim()
    {
        _store.DropThrough(State.Applied);
        Log.DropThrough(State.Applied);
    }

    private void Compact(ulong keptEntries, Output output)
    {
        Sync(int.MaxValue, output);
        foreach (EntryStore log in (EntryStore[])[_store, Log, Disk.Durable])
        {
            log.RecordSnapshot(State.Applied, State.Conf!);
            log.DropThrough(State.Applied - Math.Min(keptEntries, State.Applied));
        }
    }

    private void Sync(int batches, Output output)
    {
        foreach (Message message in Disk.Sync(WaitsForDisk ? int.MaxValue : batches))
        {
            (message.To == Id ? _ownMessages : output.Messages).Add(message);
        }

        if (_waiting is { } ready)
        {
            _waiting = null;
            Finish(ready, output);
        }

        StepOwnMessages();
    }

    private void Begin(Ready ready, Output output)
    {
        _transcript?.Add(ready);
        DiskWait wait = _rules.WaitBefore(ready, State.Hard);
        State = State with { Hard = ready.HardState ?? State.Hard, Role = ready.SoftState?.Role ?? State.Role };
        if (ready.Snapshot is { } snapshot)
        {
            Log.RestartAt(snapshot);
            State = State with { Applied = snapshot.Metadata.Index, Conf = snapshot.Metadata.ConfState };
        }

        Disk.Enqueue(ready, Log.LastIndex);
        Log.Write(ready.Entries);
        if (wait != DiskWait.None && Disk.UnsyncedRecords > 0)
        {
            _waiting = ready;
            return;
        }

        Finish(ready, output);
        StepOwnMessages();
    }

    private void Finish(Ready ready, Output output)
    {
        foreach ((Message message, bool isPromise) in Transcript.MessagesOf(ready))
        {
            if (!isPromise || !Disk.TryHold(message))
            {
                output.Messages.Add(message);
            }
        }

        foreach (Entry entry in ready.CommittedEntries)
        {
            Apply(entry);
            output.Applied.Add(entry);
        }

        foreach (ReadState read in ready.ReadStates)
        {
            output.Reads.Add((BitConverter.ToInt32(read.RequestContext.Span), read.Index));
        }

        List<Message> promises = [];
        _node.AdvanceBeforeSync(promises);
        if (_settings.PacksEntries && ready.CommittedEntries.Count > 0)
        {
            // After a start, the one extra entry lets packing catch up slowly.
            _store.Pack(State.Applied, ready.CommittedEntries.Count + 1);
        }

        foreach (Message promise in promises)
        {
            _transcript?.Add("to itself", promise);
            if (!Disk.TryHold(promise))
            {
                _ownMessages.Add(promise);
            }
        }
    }

    private void Apply(Entry entry)
    {
        if (entry.Index != State.Applied + 1)
        {
            throw new InvariantViolationException("AppliedInOrder", $"{Id} applies {entry.Index} after {State.Applied}");
        }

        State = State with { Applied = entry.Index };
        if (entry.Type != EntryType.Normal)
        {
            ConfState conf = _node.ApplyConfChange(ConfChange.Decode(entry.Type, entry.Data.Span));
            State = State with { Conf = conf, Role = _node.SoftState.Role };
        }
    }

    private void StepOwnMessages()
    {
        _ownMessages.ForEach(Step);
        _ownMessages.Clear();
    }

    private sealed class WithoutElectionWait : LogRules
    {
        public override DiskWait WaitBefore(Ready ready, HardState previous) =>
            base.WaitBefore(ready, previous) is not DiskWait.Election and var wait ? wait : DiskWait.None;
    }

    /// <summary>Depends on the input alone, so two cores may differ in how often they draw.</summary>
    private sealed class ChosenRandom : Random
    {
        public int Draw { get; set; }

        public override int Next(int maxValue) => maxValue - 1 - (Draw % maxValue);
    }
}
