using System.Text;

namespace WebEtcd.Raft.Tests.Vectors;

/// <summary>Executes the commands of a vector in which members exchange messages.</summary>
internal sealed class ScriptedCluster
{
    private const int MaxRounds = 1000;

    private readonly SortedDictionary<ulong, ScriptedMember> _members = [];
    private readonly List<Message> _network = [];
    private Facts _facts = new();
    private bool _isOutputOff;

    public Facts Execute(Command command)
    {
        _facts = new Facts();
        (Topic, ulong, object)[] before = [.. RolesAndConfigurations()];
        Dispatch(command);
        foreach ((Topic topic, ulong id, object value) in RolesAndConfigurations().Except(before))
        {
            _facts.Replace(topic, id, value);
        }

        return _isOutputOff ? new Facts() : _facts;
    }

    private IEnumerable<(Topic, ulong, object)> RolesAndConfigurations()
    {
        foreach (ScriptedMember member in _members.Values)
        {
            yield return (Topic.NewRole, member.Id, member.Role);
            yield return (Topic.NewConfiguration, member.Id, ConfigurationFact.Of(member.Core.Membership));
        }
    }

    private void Dispatch(Command command)
    {
        Action action = command.Name switch
        {
            "log-level" => () => _isOutputOff = command.Arguments is ["none"],
            "add-nodes" => () => AddMembers(command),
            "campaign" => () => Member().Core.Campaign(),
            "propose" => () => Record(Member().Core.Propose([Encoding.UTF8.GetBytes(command.Arguments[1])])),
            "propose-conf-change" => () => ProposeChange(Member(), command),
            "report-unreachable" => () => Member().Core.ReportUnreachable(command.Number(1)),
            "tick-heartbeat" => () => Tick(Member(), 1),
            "tick-election" => () => Tick(Member(), ScriptedMember.ElectionTicks),
            "set-randomized-election-timeout" => () => RequireTimeout(Member(), command.Numbers("timeout")[0]),
            "process-ready" => () => Array.ForEach(Named(), FinishBatch),
            "deliver-msgs" => () => DeliverOrDrop(Named(), command),
            "stabilize" => () => Settle(command.Arguments is [] ? [.. _members.Values] : Named()),
            "send-snapshot" => () => SendSnapshot(Member(), command.Number(1)),
            "compact" => () => Compact(Member(), command.Number(1)),
            "raft-log" => () => ShowLog(Member()),
            "status" => () => ShowProgress(Member()),
            "raft-state" => ShowStates,
            _ => throw new FormatException($"unsupported command {command.Name}"),
        };
        action();

        ScriptedMember Member() => _members[command.Number(0)];
        ScriptedMember[] Named() => [.. command.Arguments.Select(id => _members[ulong.Parse(id)])];
    }

    private void AddMembers(Command command)
    {
        command.AllowOnly("voters", "learners", "index", "inflight", "prevote", "checkquorum", "step-down-on-removal");
        var members = new ConfState { Voters = command.Numbers("voters"), Learners = command.Numbers("learners") };
        ulong index = command.Numbers("index").SingleOrDefault();
        int window = command.Numbers("inflight") is [ulong limit] ? (int)limit : ScriptedMember.DefaultWindow;
        for (ulong added = 0; added < command.Number(0); added++)
        {
            ulong id = (ulong)_members.Count + 1;
            _members[id] = new ScriptedMember(id, members, index, command.IsOn("prevote"), window)
            {
                AnswersEveryCandidate = !command.IsOn("checkquorum"),
            };
        }
    }

    private void ProposeChange(ScriptedMember member, Command command)
    {
        // The option v1 only asks for an older encoding of the same change.
        command.AllowOnly("v1");
        Record(member.Core.ProposeConfChange(Notation.ReadChange(command.Input)));
    }

    private static void Tick(ScriptedMember member, int ticks)
    {
        for (int i = 0; i < ticks; i++)
        {
            member.Core.Tick();
        }
    }

    private static void RequireTimeout(ScriptedMember member, ulong ticks)
    {
        int drawn = member.Core.Status().ElectionTimeoutTicks;
        if ((ulong)drawn != ticks)
        {
            throw new FormatException($"unsupported timeout {ticks}: the member has drawn {drawn}");
        }
    }

    /// <summary>In the vectors, each member finishes one batch, then each gets its messages, and so on.</summary>
    private void Settle(ScriptedMember[] members)
    {
        for (int round = 0; members.Any(HasWork); round++)
        {
            if (round == MaxRounds)
            {
                throw new InvalidOperationException($"the members are still busy after {MaxRounds} rounds");
            }

            Array.ForEach(members, FinishBatch);
            Deliver(members, type: null);
        }

        bool HasWork(ScriptedMember member) =>
            member.Core.HasReady || _network.Exists(message => message.To == member.Id);
    }

    private void FinishBatch(ScriptedMember member)
    {
        if (!member.Core.HasReady)
        {
            return;
        }

        Ready batch = member.FinishBatch();
        Record(Topic.Synced, member, batch.MustSync ? [true] : []);
        Record(Topic.SoftState, member, batch.SoftState is { } soft ? [soft] : []);
        Record(Topic.HardState, member, batch.HardState is { } hard ? [hard] : []);
        Record(Topic.Installed, member, batch.Snapshot is { } snapshot ? [SnapshotFact.Of(snapshot.Metadata)] : []);
        Record(Topic.Stored, member, batch.Entries.Select(EntryFact.Of));
        Record(Topic.Applied, member, batch.CommittedEntries.Select(EntryFact.Of));
        foreach (Message message in batch.AllMessages())
        {
            Send(message);
        }
    }

    private void Send(Message message)
    {
        _network.Add(message);
        _facts.AddMessage(Topic.Sent, MessageFact.Of(message));
    }

    private void SendSnapshot(ScriptedMember sender, ulong receiver)
    {
        Snapshot? snapshot = sender.Log.RequestSnapshot();
        Assert.NotNull(snapshot);
        ulong term = sender.Core.HardState.Term;
        Send(new() { Type = MessageType.Snapshot, From = sender.Id, To = receiver, Term = term, Snapshot = snapshot });
    }

    private void DeliverOrDrop(ScriptedMember[] receivers, Command command)
    {
        command.AllowOnly("type", "drop");
        MessageType? type = command.Values("type") is [string name] ? Notation.ReadMessageType(name) : null;
        Deliver(receivers, type);
        Take(command.Numbers("drop"), type, Topic.Dropped);
    }

    private void Deliver(ScriptedMember[] receivers, MessageType? type)
    {
        foreach (Message message in Take([.. receivers.Select(member => member.Id)], type, Topic.Delivered))
        {
            ScriptedMember member = _members[message.To];
            Record(member.Receive(message));
            if (message.Type == MessageType.Snapshot && member.Core.HasPendingSnapshot)
            {
                // The configuration of an accepted snapshot counts as new even if it equals the old one.
                _facts.Replace(Topic.NewConfiguration, member.Id, ConfigurationFact.Of(member.Core.Membership));
            }
        }
    }

    private List<Message> Take(ulong[] receivers, MessageType? type, Topic topic)
    {
        List<Message> taken = _network.FindAll(IsChosen);
        _network.RemoveAll(IsChosen);
        taken.ForEach(message => _facts.AddMessage(topic, MessageFact.Of(message)));
        return taken;

        bool IsChosen(Message message) => receivers.Contains(message.To) && (type is null || message.Type == type);
    }

    private void Compact(ScriptedMember member, ulong index)
    {
        member.Log.DropThrough(index);
        ShowLog(member);
    }

    private void ShowLog(ScriptedMember member)
    {
        EntryStore log = member.Log;
        if (log.LastIndex < log.FirstIndex)
        {
            _facts.Add(Topic.Log, member.Id, new EmptyLogFact(log.FirstIndex, log.LastIndex));
            return;
        }

        IReadOnlyList<Entry> entries = log.ReadAll();
        Record(Topic.Log, member, entries.Select(EntryFact.Of));
    }

    private void ShowProgress(ScriptedMember leader)
    {
        foreach (MemberProgress progress in leader.Core.Status().Progress)
        {
            _facts.Add(Topic.Progress, progress.Id, progress);
        }
    }

    private void ShowStates()
    {
        foreach (ScriptedMember member in _members.Values)
        {
            bool isVoter = member.Core.Membership.Voters.Contains(member.Id);
            _facts.Add(Topic.State, member.Id, new StateFact(member.Role, member.Core.SoftState.Leader, isVoter));
        }
    }

    private void Record(Topic topic, ScriptedMember member, IEnumerable<object> values)
    {
        foreach (object value in values)
        {
            _facts.Add(topic, member.Id, value);
        }
    }

    private void Record(RaftResult result)
    {
        if (result != RaftResult.Ok)
        {
            _facts.Add(Topic.Result, result);
        }
    }
}
