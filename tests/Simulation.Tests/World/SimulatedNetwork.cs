using WebEtcd.Peers.Protocol;
using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.Plants;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>
/// Carries messages between hosts: late, in another order, twice, or not at all. Proposals are never duplicated: a real connection does not do that
/// either, and Raft would append them twice. Only a late message of a read arrives across a cut link, as if it had passed the cut before.
/// </summary>
internal sealed class SimulatedNetwork(SimulatedWorld world, Tampering tampering)
{
    private const long RedialUs = 50_000;
    private const long LatestReadUs = 2 * WorldSettings.Second;
    private readonly HashSet<(ulong From, ulong To)> _cut = [];
    private readonly HashSet<(MemberLife From, MemberLife To)> _connected = [];
    private readonly HashSet<(ulong Member, ulong Other)> _met = [];
    private readonly Dictionary<(ulong From, ulong To), long> _lastArrival = [];
    private readonly Dictionary<ulong, int> _discards = [];
    private readonly Scheduler _scheduler = world.Scheduler;
    private readonly WorldSettings _settings = world.Settings;
    private bool _isCalm;

    public int Delivered { get; private set; }

    public int Lost { get; private set; }

    public int LateReads { get; private set; }

    public SnapshotCourier Snapshots { get; } = new(world);

    public CallCourier Calls { get; } = new(world);

    /// <summary>From now on no message is lost or delayed.</summary>
    public void Calm()
    {
        _isCalm = true;
        _cut.Clear();
    }

    public void Cut(ulong from, ulong to) => _cut.Add((from, to));

    public void Heal() => _cut.Clear();

    /// <summary>True when a member has accepted a connection of the other one.</summary>
    public bool HasMet(ulong member, ulong other) => _met.Contains((member, other));

    public bool IsCut(ulong from, ulong to) => _cut.Contains((from, to));

    /// <summary>Sends a message at the current point of the sender's step.</summary>
    /// <param name="to">The host of the receiver.</param>
    /// <param name="hello">The sender's greeting: a broken connection is reopened before the message arrives.</param>
    public void Send(SimulatedMember sender, ulong to, PeerHello hello, Message message)
    {
        if (sender.Life is { } sending)
        {
            world.OverseerOf(sending).OnSending(sending, message);
        }

        long leavesUs = _scheduler.NowUs + sender.Time.StallUs + world.Distances.OneWayUs(sender.Id, to);
        if (message.Type == MessageType.Snapshot)
        {
            Snapshots.Send(sender, to, message, leavesUs);
            return;
        }

        if (tampering.OnSend(world, message) is not { } sent)
        {
            return;
        }

        byte[] bytes = MessageCodec.Encode(sent);
        bool isLost = !_isCalm && _scheduler.PerMille(_settings.LossPerMille);
        if (isLost || IsCut(sender.Id, to))
        {
            Lose(sender, message);
            return;
        }

        if (message.Type == MessageType.Append && world.Distances.BacklogUs(sender.Id, to) is > 0 and long backlogUs)
        {
            int discards = _discards.GetValueOrDefault(sender.Id);
            _scheduler.At(leavesUs + backlogUs, () =>
            {
                if (discards == _discards.GetValueOrDefault(sender.Id))
                {
                    Deliver(sender, hello, to, bytes, passesCuts: false);
                }
            });
            return;
        }

        if (!_isCalm && _settings.LateReadPerMille > 0 && IsPartOfRead(message) && _scheduler.PerMille(_settings.LateReadPerMille))
        {
            LateReads++;
            _scheduler.At(leavesUs + _scheduler.Random.NextInt64(LatestReadUs), () => Deliver(sender, hello, to, bytes, passesCuts: true));
            if (_scheduler.Chance(50))
            {
                return;
            }
        }

        int copies = !_isCalm && message.Type != MessageType.Propose && _scheduler.PerMille(_settings.DuplicatePerMille) ? 2 : 1;
        for (int i = 0; i < copies; i++)
        {
            _scheduler.At(ArrivalUs(message, leavesUs), () => Deliver(sender, hello, to, bytes, passesCuts: false));
        }
    }

    /// <summary>Drops the appends of a host that still wait in a backlog.</summary>
    public void DiscardBacklog(ulong host) => _discards[host] = _discards.GetValueOrDefault(host) + 1;

    /// <summary>A random delay for one message.</summary>
    public long DelayUs()
    {
        if (_isCalm)
        {
            return 50 + _scheduler.Random.Next(1000);
        }

        long delay = 50 + _scheduler.Random.NextInt64(_settings.MaxDelayUs);
        return _scheduler.PerMille(_settings.SlowPerMille) ? delay + _scheduler.Random.NextInt64(WorldSettings.Second) : delay;
    }

    private static bool IsPartOfRead(Message message) =>
        message is { Type: MessageType.ReadIndex or MessageType.ReadIndexResponse }
            or { Type: MessageType.Heartbeat or MessageType.HeartbeatResponse, Context.IsEmpty: false };

    private long ArrivalUs(Message message, long leavesUs)
    {
        long arrival = leavesUs + DelayUs();
        if (_settings.IsOrdered)
        {
            arrival = Math.Max(arrival, _lastArrival.GetValueOrDefault((message.From, message.To)) + 1);
            _lastArrival[(message.From, message.To)] = arrival;
        }

        return arrival;
    }

    private void Lose(SimulatedMember sender, Message message)
    {
        Lost++;
        ulong to = message.To;
        if (_scheduler.Chance(20) && sender.Life is { } life)
        {
            _scheduler.After(DelayUs(), () => life.Enter(() => life.Port.Handler.ReportUnreachable(to)));
        }
    }

    /// <summary>New messages no longer queue behind earlier ones, such as those that a crashed member would have sent after a long sync.</summary>
    public void ResetConnections() => _lastArrival.Clear();

    /// <summary>
    /// Half of the processes end while their host lives: then it refuses connections, and the other members notice that, each at its own time. After a loss of power
    /// nothing answers them.
    /// </summary>
    public void ReportEnded(MemberLife ended)
    {
        SimulatedMember host = ended.Member;
        if (!_scheduler.Chance(50))
        {
            return;
        }

        foreach (SimulatedMember member in world.Members.Values.Where(member => member != host))
        {
            _scheduler.After(RedialUs + DelayUs(), () =>
            {
                if (host.Process is null && !IsCut(member.Id, host.Id))
                {
                    member.Arrive(life => life.Enter(() => life.Port.OnEnded(ended.MemberId)));
                }
            });
        }
    }

    /// <summary>Opens a connection to another member, which records or refuses it.</summary>
    public void Greet(MemberLife from, ulong to)
    {
        ulong host = from.Port.HostOf(to);
        if (IsCut(from.Member.Id, host) || !world.Members.TryGetValue(host, out SimulatedMember? target))
        {
            return;
        }

        PeerHello hello = from.Port.Hello(to);
        target.Arrive(life =>
        {
            if (!IsConnected(from.Member, hello, life))
            {
                return;
            }

            if (!IsCut(host, from.Member.Id))
            {
                from.Port.OnAccepted(to, life);
            }

            if (_connected.Add((from, life)))
            {
                from.Member.Arrive(sender => sender.Enter(() => sender.Port.Handler.ReportConnected(to)));
            }
        });
    }

    /// <summary>True when both sides accept the connection. A refusal is reported to the side that opened it.</summary>
    public bool IsConnected(SimulatedMember from, PeerHello hello, MemberLife life)
    {
        HelloAnswer? answer = null;
        life.Enter(() => answer = tampering.OnAnswer(life.Port.Answer(tampering.OnHello(hello))));
        if (answer is null)
        {
            return false;
        }

        if (answer.Code != HelloCode.Ok)
        {
            _scheduler.After(DelayUs(), () => world.Refuse(from, hello, life.Member, answer));
            return false;
        }

        _met.Add((answer.MemberId, hello.From));
        life.Enter(() => life.Port.Greet(hello.From, from.Id));

        // Messages of a process that has ended still arrive, but not when the receiver has got a new disk since.
        if (from.Life is not { } sender || sender.MemberId != hello.From)
        {
            return !life.Member.IsWiped;
        }

        bool isAdmitted = false;
        sender.Enter(() => isAdmitted = sender.Port.Handler.Admit(answer.MemberId, answer.Directory));
        return isAdmitted;
    }

    private void Deliver(SimulatedMember sender, PeerHello hello, ulong to, byte[] bytes, bool passesCuts)
    {
        ulong from = sender.Id;
        if ((IsCut(from, to) && !passesCuts) || !world.Members.TryGetValue(to, out SimulatedMember? target))
        {
            Lost++;
            return;
        }

        target.Arrive(life =>
        {
            if (!IsConnected(sender, hello, life))
            {
                return;
            }

            Message message = MessageCodec.Decode(bytes);
            Delivered++;
            world.Trace.Add("gets", to, from, ((ulong)message.Type << 56) ^ (message.Term << 40) ^ message.Index ^ ((ulong)message.Entries.Count << 32), message.Type.ToString());
            tampering.OnReceive(life, message);
            life.Enter(() => life.Port.Handler.Receive(message));
        });
    }
}
