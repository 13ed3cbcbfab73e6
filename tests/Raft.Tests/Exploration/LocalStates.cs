using WebEtcd.Raft.Tests.Worlds;
using WebEtcd.Testing.Consensus;

namespace WebEtcd.Raft.Tests.Exploration;

/// <summary>An input of one member.</summary>
/// <param name="SyncsAtOnce">False if the sync is a step of its own.</param>
internal readonly record struct Step(ulong Member, Input Input, bool SyncsAtOnce)
{
    public override string ToString() => $"member {Member}: {Input}";
}

internal sealed record Transition(LocalState Next, Network Sent, (int Number, ulong Index)[] Reads);

/// <summary>One state of one member: what the search needs to know, and how to reach it again.</summary>
internal sealed class LocalState(WorldMember member, LocalState? previous, Step step)
{
    public LocalState? Previous => previous;

    public Step Step => step;

    public MemberState State { get; } = member.State;

    public LogCopy Log { get; } = new(member.Log);

    public LogCopy Durable { get; } = new(member.Disk.Durable);

    public bool WaitsForDisk { get; } = member.WaitsForDisk;

    public bool NeedsSync { get; } = member.Disk.NeedsSync;

    public int UnsyncedRecords { get; } = member.Disk.UnsyncedRecords;

    public bool HasDiverged { get; } = member.HasDiverged;

    public Dictionary<Step, Transition> Transitions { get; } = [];
}

/// <summary>
/// All states of single members that a search has met. The real core runs once for each pair of a state and a step.
/// A core cannot be copied, so it is brought into a state by repeating the steps that first led there.
/// </summary>
internal sealed class LocalStates(GroupSettings settings, MessageTable messages)
{
    private readonly Fingerprint _fingerprint = new();
    private readonly Dictionary<UInt128, LocalState> _states = [];

    public int Count => _states.Count;

    public LocalState First(ulong id) => StateOf(new WorldMember(id, settings), previous: null, default);

    public Transition After(LocalState state, Step step)
    {
        if (!state.Transitions.TryGetValue(step, out Transition? transition))
        {
            WorldMember member = Rebuild(state);
            Output output = Run(member, step);
            transition = new Transition(StateOf(member, state, step), messages.NetworkOf(output.Messages), [.. output.Reads]);
            state.Transitions[step] = transition;
        }

        return transition;
    }

    public WorldMember Rebuild(LocalState state)
    {
        if (state.Previous is null)
        {
            return new WorldMember(state.State.Id, settings);
        }

        WorldMember member = Rebuild(state.Previous);
        Run(member, state.Step);
        return member;
    }

    private static Output Run(WorldMember member, Step step)
    {
        var output = new Output();
        if (step.SyncsAtOnce)
        {
            member.TakeAndSync(step.Input, output);
        }
        else
        {
            member.Take(step.Input, output);
        }

        return output;
    }

    private LocalState StateOf(WorldMember member, LocalState? previous, Step step)
    {
        UInt128 key = _fingerprint.Of(member);
        return _states.TryGetValue(key, out LocalState? known) ? known : _states[key] = new LocalState(member, previous, step);
    }
}
