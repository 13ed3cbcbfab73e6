using Google.Protobuf;
using WebEtcd.Node.Fairness;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>Clients that call at fixed rates, whatever the responses do. They note each result in an <see cref="Outcome"/>.</summary>
internal sealed class MoveClients(MoveWorld world, Outcome outcome)
{
    public const long AbandonedLease = 2;

    private const long RenewedLease = 1;
    private const long DeadlineUs = Outcome.DeadlineSeconds * WorldSettings.Second;

    /// <summary>What an entry has besides its value.</summary>
    private const int EntryOverheadBytes = 50;

    private static readonly ByteString Key = ByteString.CopyFromUtf8("k");
    private static readonly byte[] Zeros = new byte[32 << 10];

    private readonly Scheduler _scheduler = world.Scheduler;
    private readonly MovePlan _plan = world.Plan;
    private readonly Dictionary<MemberLife, Gate> _gates = [];
    private int _puts;

    public void Start()
    {
        const long StartUs = MovePlan.LoadStart * WorldSettings.Second;
        _scheduler.At(StartUs - WorldSettings.Second, () =>
        {
            Grant(RenewedLease, ttl: 3600);
            Grant(AbandonedLease, ttl: 60);
        });
        _scheduler.At(StartUs + (37 * WorldSettings.Millisecond), PutAtFixedRate);
        _scheduler.At(StartUs + (413 * WorldSettings.Millisecond), Probe);
        foreach (Fault import in _plan.Faults.Where(fault => fault.Kind == FaultKind.Import))
        {
            for (int i = 0; i < import.Size; i++)
            {
                _scheduler.At(import.From * WorldSettings.Second, () => Import(import));
            }
        }
    }

    private static void RunAsyncIn(MemberLife life, Action start) => MoveWorld.RunIn(life, () => life.Threads.Run(start));

    private void Grant(long lease, long ttl)
    {
        MemberLife life = world.Members[1].Life!;
        var request = new InternalRaftRequest { LeaseGrant = new LeaseGrantRequest { ID = lease, TTL = ttl } };
        RunAsyncIn(life, () => _ = life.Services.Proposer.ProposeAsync<LeaseGrantResponse>(request, CallContext.None).AsTask());
    }

    private void PutAtFixedRate()
    {
        int second = world.Second;
        long startUs = _scheduler.NowUs;
        long percent = world.ActiveFaults.FirstOrDefault(fault => fault.Kind == FaultKind.Burst)?.Size ?? 100;
        percent = world.Variant.PinnedLeader != 0 && second >= _plan.FaultsEnd ? percent * 3 / 2 : percent;

        // A client passes over a member that refuses connections.
        int turn = _puts++;
        IReadOnlyList<ulong> hosts = _plan.ClientHosts;
        MemberLife? life = Enumerable.Range(turn, hosts.Count)
            .Select(next => world.Members[hosts[next % hosts.Count]].Life)
            .FirstOrDefault(running => running is not null);
        Put(life, _plan.PutBytes * percent / 100, isServed => outcome.AddPut(second, isServed, _scheduler.NowUs - startUs));
        _scheduler.After(WorldSettings.Second / _plan.PutsPerSecond, PutAtFixedRate);
    }

    /// <summary>The pause keeps a gigabit link from costing thousands of puts a second.</summary>
    private void Import(Fault import)
    {
        long nextUs = _scheduler.NowUs + (400 * WorldSettings.Millisecond);
        if (world.Second < import.Until)
        {
            Put(world.Members[import.Host].Life, _plan.ImportPutBytes, _ => _scheduler.At(nextUs, () => Import(import)));
        }
    }

    /// <summary>The put is in a branch that is not taken. It passes the log, and keeps the store small.</summary>
    private void Put(MemberLife? life, long bytes, Action<bool> onEnd)
    {
        if (life is null)
        {
            onEnd(false);
            return;
        }

        int valueBytes = (int)Math.Max(0, (bytes / MoveWorld.PayloadScale) - EntryOverheadBytes);
        var value = new PutRequest { Key = Key, Value = UnsafeByteOperations.UnsafeWrap(Zeros.AsMemory(0, valueBytes)) };
        var request = new InternalRaftRequest { Txn = new TxnRequest { Failure = { new RequestOp { RequestPut = value } } } };
        var put = new OpenPut(request, bytes, onEnd);
        Gate gate = _gates.GetValueOrDefault(life) ?? (_gates[life] = new Gate(life));
        RunAsyncIn(life, () => gate.Add(put));
        _scheduler.After(DeadlineUs, () =>
        {
            if (put.TryEnd(isServed: false))
            {
                MoveWorld.RunIn(life, () => life.Runtime.Consensus.Tracker.Reject(request.ID, EtcdErrors.Timeout));
            }
        });
    }

    private void Probe()
    {
        int second = world.Second;
        long deadlineUs = _scheduler.NowUs + DeadlineUs;
        foreach (SimulatedMember member in world.Members.Values)
        {
            if (member.Life is { } life)
            {
                RunAsyncIn(life, () =>
                {
                    NoteAsync(life.Runtime.Consensus.Reads.WaitAsync(CancellationToken.None).AsTask(), outcome.Reads, second, deadlineUs);
                    NoteAsync(world.Tampering.RenewAsync(life, RenewedLease).AsTask(), outcome.Renewals, second, deadlineUs);
                });
            }
        }

        _scheduler.After(Outcome.ProbeSeconds * WorldSettings.Second, Probe);
    }

    private async void NoteAsync(Task call, HashSet<int> served, int second, long deadlineUs)
    {
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (call.IsCompletedSuccessfully && _scheduler.NowUs <= deadlineUs)
        {
            served.Add(second);
        }
    }

    private sealed class OpenPut(InternalRaftRequest request, long bytes, Action<bool> onEnd)
    {
        public InternalRaftRequest Request => request;

        public long Bytes => bytes;

        public bool IsOver { get; private set; }

        public bool TryEnd(bool isServed)
        {
            if (IsOver)
            {
                return false;
            }

            IsOver = true;
            onEnd(isServed);
            return true;
        }
    }

    /// <summary>The product's window of writes. Its fair queue continues on the thread pool, so puts wait here, in their order.</summary>
    private sealed class Gate(MemberLife life)
    {
        private readonly WriteAdmission _admission = new(new MemoryShare("writes", 64 << 20), static () => true, life.Member.Time);
        private readonly Queue<OpenPut> _waiting = [];

        public void Add(OpenPut put)
        {
            _waiting.Enqueue(put);
            AdmitWaiting();
        }

        private void AdmitWaiting()
        {
            while (_waiting.TryPeek(out OpenPut? put))
            {
                if (put.IsOver)
                {
                    _waiting.Dequeue();
                }
                else if (_admission.TryAdmit(put.Bytes, out WriteTicket ticket))
                {
                    ProposeAsync(_waiting.Dequeue(), ticket);
                }
                else
                {
                    return;
                }
            }
        }

        private async void ProposeAsync(OpenPut put, WriteTicket ticket)
        {
            Task call = life.Services.Proposer.ProposeAsync<TxnResponse>(put.Request, CallContext.None).AsTask();
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            put.TryEnd(call.IsCompletedSuccessfully);
            _admission.Release(ticket);
            AdmitWaiting();
        }
    }
}
