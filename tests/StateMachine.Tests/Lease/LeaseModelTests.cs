using System.Diagnostics;
using Google.Protobuf;
using WebEtcd.StateMachine.Lease;
using WebEtcd.Testing.State;

namespace WebEtcd.StateMachine.Tests.Lease;

/// <summary>Holds the lessor against the guarantees of the manual, which give each lease an earliest and a latest end.</summary>
public sealed class LeaseModelTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Each_lease_ends_between_its_promise_and_its_deadline_in_random_runs()
    {
        for (int seed = 1; seed <= 200; seed++)
        {
            new Model(seed).Run();
        }
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_hundred_thousand_leases_are_cheap()
    {
        const int Count = 100_000;
        Lessor lessor = TestState.CreateLessor(2);
        lessor.Promote(0, 0);
        Measure($"{Count} grants", () =>
        {
            for (int id = 1; id <= Count; id++)
            {
                lessor.Grant(id, 60 + (id % 1000), 0, out _);
                lessor.Attach(id, ByteString.CopyFromUtf8($"key{id}"));
            }
        });
        Measure($"{Count} renewals", () =>
        {
            for (int id = 1; id <= Count; id++)
            {
                Assert.Equal(LeaseRenewalOutcome.Renewed, lessor.Renew(id, 30_000).Outcome);
            }
        });
        Measure("a look for expired ones that finds none", () => Assert.Equal(0, lessor.TakeExpired(60_000, 500, [])));
        Measure("listing them", () => Assert.Equal(Count, lessor.Leases().Count));
        Measure("becoming primary", () => lessor.Promote(1000, 100_000));
        int revoked = 0;
        Measure("expiring and revoking all", () =>
        {
            var ids = new List<long>();
            for (long nowMs = 100_000; revoked < Count; nowMs += 500)
            {
                ids.Clear();
                lessor.TakeExpired(nowMs, 500, ids);
                foreach (long id in ids)
                {
                    Assert.True(lessor.Revoke(id, out IReadOnlyList<ByteString> keys));
                    Assert.Single(keys);
                    revoked++;
                }
            }
        });
        Assert.Equal(0, lessor.Count);
        Assert.Equal(0, lessor.AttachedKeyCount);
    }

    [Fact]
    public void Leases_that_come_and_go_leave_nothing_behind()
    {
        var heap = new LeaseHeap();
        for (int i = 0; i < 100_000; i++)
        {
            var lease = new LeaseEntry(i, Lessor.MaxTtlSeconds);
            heap.Add(lease, Lessor.MaxTtlSeconds);
            lease.IsRemoved = true;
            heap.NoteRemoved();
        }

        Assert.InRange(heap.Count, 0, 1000);
    }

    private void Measure(string what, Action action)
    {
        var clock = Stopwatch.StartNew();
        action();
        output.WriteLine($"{what}: {clock.Elapsed.TotalMilliseconds:0.0} ms");
    }

    private sealed class Model(int seed)
    {
        private const long ElectionMs = 1000;
        private const long RoundMs = 500;
        private const long GraceMs = 3000;

        /// <summary>Short leases with lower IDs, behind which an election delays the others by up to this many seconds.</summary>
        private readonly int _crowdSeconds = seed % 10 == 0 ? 6 : 0;

        private readonly Random _random = new(seed);
        private readonly Lessor _lessor = new(3, LeaseTimes.Of(ElectionMs));
        private readonly Dictionary<long, Bounds> _leases = [];
        private readonly Dictionary<ByteString, long> _keys = [];
        private bool _isPrimary;
        private long _electedMs;
        private long _nowMs = 1_000_000;
        private string _where = "";

        public void Run()
        {
            for (int step = 0; step < 500; step++)
            {
                _where = $"seed {seed} step {step}";
                Step();
                Check();
            }
        }

        private void Step()
        {
            long id = _random.Next(1, 12);
            var key = ByteString.CopyFromUtf8($"k{_random.Next(8)}");
            switch (_random.Next(11))
            {
                case 0 or 1:
                    Grant(id);
                    break;
                case 2:
                    Revoke(id);
                    break;
                case 3 when _leases.ContainsKey(id):
                    _lessor.Attach(id, key);
                    _keys[key] = id;
                    break;
                case 4:
                    _lessor.Detach(key);
                    _keys.Remove(key);
                    break;
                case 5 or 6:
                    Renew(id);
                    break;
                case 7 when _random.Next(4) == 0:
                    ChangeRole();
                    break;
                case 8 when _random.Next(10) == 0:
                    Restore();
                    break;
                case 9 when _random.Next(4) == 0:
                    Stall();
                    break;
                default:
                    for (int rounds = _random.Next(6); rounds > 0; rounds--)
                    {
                        _nowMs += _random.NextInt64(RoundMs + 1);
                        Round();
                    }

                    break;
            }
        }

        private void Grant(long id)
        {
            long ttl = _random.Next(20);
            bool isGranted = _lessor.Grant(id, ttl, _nowMs, out _) is null;
            var lease = new Bounds(Math.Max(3, ttl));
            lease.Restart(_nowMs, lateMs: 0);
            Assert.Equal(_leases.TryAdd(id, lease), isGranted);
        }

        private void Revoke(long id)
        {
            Assert.Equal(_leases.Remove(id), _lessor.Revoke(id, out IReadOnlyList<ByteString> keys));
            Assert.Equal(_keys.Where(pair => pair.Value == id).Select(pair => pair.Key.ToStringUtf8()).Order(StringComparer.Ordinal), keys.Select(key => key.ToStringUtf8()));
            foreach (ByteString key in keys)
            {
                _keys.Remove(key);
            }
        }

        private void Renew(long id)
        {
            LeaseRenewal renewal = _lessor.Renew(id, _nowMs);
            if (!_isPrimary || !_leases.TryGetValue(id, out Bounds? lease))
            {
                Assert.Equal(_isPrimary ? LeaseRenewalOutcome.Unknown : LeaseRenewalOutcome.NotPrimary, renewal.Outcome);
                return;
            }

            Judge(lease, isExpired: renewal.TtlSeconds == 0);
            if (renewal.TtlSeconds > 0)
            {
                // Only just after an election may a renewed lease last longer than its time to live.
                Assert.Equal(lease.Ttl, renewal.TtlSeconds);
                lease.Restart(_nowMs, lateMs: _nowMs - _electedMs < ElectionMs ? ElectionMs : 0);
            }
        }

        /// <summary>Each expired lease must be handed out at once, and again and again while it exists.</summary>
        private void Round()
        {
            List<long> ids = [];
            _lessor.BeginRound(_nowMs, RoundMs);
            _lessor.TakeExpired(_nowMs, int.MaxValue, ids);
            ids.FindAll(id => id < 0).ForEach(id => _lessor.Revoke(id, out _));
            Assert.True(_isPrimary || ids.Count == 0, _where);
            foreach ((long id, Bounds lease) in _leases.Where(_ => _isPrimary))
            {
                lease.TakenMs = ids.Contains(id) ? _nowMs : lease.TakenMs;
                Judge(lease, isExpired: lease.TakenMs > _nowMs - Lessor.RevokeRetryMs);
            }
        }

        private void Stall()
        {
            Round();
            long beganMs = _nowMs;
            _nowMs += _random.Next(3000, 15_000);
            foreach (Bounds lease in _leases.Values.Where(lease => !lease.IsExpired))
            {
                bool isOwed = !lease.MayHaveHadGrace && lease.EarliestMs > beganMs;
                lease.MayHaveHadGrace |= lease.EarliestMs < _nowMs + GraceMs;
                lease.EarliestMs = isOwed ? Math.Max(lease.EarliestMs, _nowMs + GraceMs) : lease.EarliestMs;
                if (!lease.HasHadGrace && lease.LatestMs < _nowMs + GraceMs)
                {
                    (lease.LatestMs, lease.HasHadGrace) = (_nowMs + GraceMs, true);
                }
            }

            Round();
        }

        private void ChangeRole()
        {
            _lessor.Demote();
            _isPrimary = _random.Next(3) != 0;
            if (!_isPrimary)
            {
                return;
            }

            for (int id = 1; id <= _crowdSeconds * 750; id++)
            {
                _lessor.Grant(-id, 3, _nowMs, out _);
            }

            _electedMs = _nowMs;
            _lessor.Promote(ElectionMs, _nowMs);
            foreach (Bounds lease in _leases.Values)
            {
                lease.Restart(_nowMs + (ElectionMs / 2), lateMs: (ElectionMs / 2) + (_crowdSeconds * 1000));
            }
        }

        private void Restore()
        {
            // Only the leases in the key records count; a revoked lease has left some there.
            foreach (ByteString lost in _keys.Keys.Where(_ => _random.Next(3) == 0).ToList())
            {
                _keys.Remove(lost);
            }

            _lessor.Restore(_lessor.Records(), [.. _keys, KeyValuePair.Create(ByteString.CopyFromUtf8("left"), 99L)], _nowMs);
            foreach (Bounds lease in _leases.Values)
            {
                lease.Restart(_nowMs, lateMs: 0);
            }
        }

        private void Check()
        {
            Assert.True(_isPrimary == _lessor.IsPrimary, _where);
            for (long id = 1; id < 12; id++)
            {
                LeaseInfo? info = _lessor.Lookup(id, _nowMs, withKeys: true);
                Assert.True(_leases.TryGetValue(id, out Bounds? lease) == info is not null, _where);
                if (lease is null)
                {
                    continue;
                }

                long least = _isPrimary ? Math.Max(0, lease.EarliestMs - _nowMs) / 1000 : lease.Ttl;
                long most = _isPrimary ? Math.Max(0, lease.LatestMs - _nowMs) / 1000 : lease.Ttl;
                Assert.True(info!.GrantedTtlSeconds == lease.Ttl && info.RemainingTtlSeconds >= least && info.RemainingTtlSeconds <= most, _where);
                Assert.True(info.Keys.Count == _keys.Count(pair => pair.Value == id), _where);
            }
        }

        private void Judge(Bounds lease, bool isExpired)
        {
            Assert.True(isExpired ? _nowMs >= lease.EarliestMs : _nowMs < lease.LatestMs && !lease.IsExpired, _where);
            lease.IsExpired = isExpired;
        }

        private sealed class Bounds(long ttl)
        {
            public long Ttl => ttl;

            public long EarliestMs { get; set; }

            public long LatestMs { get; set; }

            public long TakenMs { get; set; }

            public bool IsExpired { get; set; }

            public bool MayHaveHadGrace { get; set; }

            public bool HasHadGrace { get; set; }

            public void Restart(long fromMs, long lateMs)
            {
                // The clock may have been up to a millisecond behind.
                EarliestMs = fromMs + (ttl * 1000) + 1;
                LatestMs = EarliestMs + lateMs;
                (TakenMs, IsExpired, MayHaveHadGrace, HasHadGrace) = (0, false, false, false);
            }
        }
    }
}
