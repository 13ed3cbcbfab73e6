namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>The faults that a plan is built around. Independent faults would seldom overlap or last.</summary>
internal enum Theme
{
    /// <summary>Only independent faults.</summary>
    Mixed,

    /// <summary>A follower is absent while the load rises, or while a link gets worse.</summary>
    Absence,

    /// <summary>A second follower fails around the return of the first one.</summary>
    SecondOutage,

    /// <summary>The link of one host turns bad for good.</summary>
    BadLink,

    /// <summary>Disks are slow for a while, often all at one site.</summary>
    Disks,

    /// <summary>All links are thin, and an import fills those of any leader.</summary>
    Import,

    /// <summary>For about a minute, all links are too thin for any leader.</summary>
    Congestion,
}

/// <summary>Draws the plan of a seed. Rates are multiples of the load, so that only some leaders can carry it.</summary>
internal sealed class PlanDraw
{
    /// <summary>For heartbeats, pings and views.</summary>
    private const int ControlBytesPerSecond = 30_000;

    private static readonly FaultKind[] Outages = [FaultKind.Stop, FaultKind.Kill, FaultKind.PowerLoss, FaultKind.Pause, FaultKind.Cut];

    private readonly Random _random;
    private readonly Theme _theme;
    private readonly List<Fault> _faults = [];
    private readonly int _voters;
    private readonly int _putBytes;
    private readonly int _putsPerSecond;

    private PlanDraw(int seed)
    {
        _random = new Random(unchecked((seed * 7919) + 4));
        _theme = ThemeOf(seed);
        _voters = Chance(85) ? 3 : 5;
        _putBytes = _theme == Theme.Import ? 20_000 : OneOf(20_000, 50_000, 100_000, 300_000);
        _putsPerSecond = _putBytes == 20_000 && _theme != Theme.Import ? 4 : OneOf(2, 3);
    }

    private long Load => (long)_putBytes * _putsPerSecond;

    /// <summary>The themes take turns. The last one shares its turn with the first one.</summary>
    public static Theme ThemeOf(int seed) => seed % 12 == 6 ? Theme.Congestion : (Theme)(seed % 6);

    public static MovePlan Of(int seed) => new PlanDraw(seed).Draw();

    private MovePlan Draw()
    {
        HostPlan[] hosts = DrawHosts();
        AddThemeFaults(hosts);
        for (int count = _theme == Theme.Mixed ? _random.Next(2, 5) : OneOf(0, 0, 0, 1, 2); count > 0; count--)
        {
            AddAnyFault();
        }

        // No leader could serve the clients of a host that stays down or behind a bad link.
        ulong[] reachable = [.. AllHosts().Where(host => !_faults.Exists(fault => fault.IsLasting && fault.Host == host && IsCrippling(fault)))];
        return new MovePlan(hosts, [.. _faults.OrderBy(fault => fault.From)])
        {
            PutBytes = _putBytes,
            PutsPerSecond = _putsPerSecond,
            ImportPutBytes = (int)Math.Min(300_000, hosts[0].BytesPerSecond / (_voters - 1) / 6),
            ClientHosts = [.. reachable.DefaultIfEmpty(1UL).Take(OneOf(1, 2, _voters))],
            StoreBytes = Load * _random.Next(10, 60),
            CatchUpEntries = OneOf(10UL, 10_000UL),
        };
    }

    private HostPlan[] DrawHosts()
    {
        if (_theme == Theme.Import)
        {
            return [.. Enumerable.Repeat(new HostPlan(_random.Next(300_000, 1_200_000) * (_voters - 1)), _voters)];
        }

        HostPlan[] hosts = [.. AllHosts().Select(_ => new HostPlan(Chance(40) ? HostPlan.Gigabit : RateOf((_voters - 1) * Between(2, 5))))];
        int farCount = Chance(_theme is Theme.Mixed or Theme.BadLink ? 40 : 85) ? OneOf(1, _voters / 2) : 0;
        for (int i = _voters - farCount; i < _voters; i++)
        {
            bool canOnlyFollow = Chance(_theme is Theme.Absence or Theme.SecondOutage ? 80 : 35);
            hosts[i] = new HostPlan(canOnlyFollow ? RateOf(Between(1.15, 1.6)) : hosts[i].BytesPerSecond, OneOf(30, 100, 200));
        }

        return hosts;
    }

    private void AddThemeFaults(HostPlan[] hosts)
    {
        int from = MovePlan.CalmEnd + _random.Next(5);
        int back = from + _random.Next(10, 45);
        ulong absent = (ulong)_random.Next(2, _voters + 1);
        switch (_theme)
        {
            case Theme.Absence:
                Add(OneOf(Outages), absent, from, back);
                int until = back + _random.Next(-2, 6);
                Add(Chance(75) ? FaultKind.Burst : FaultKind.Thin, AnyHost(), until - _random.Next(10, 30), until);
                break;
            case Theme.SecondOutage:
                Add(OneOf(Outages), absent, from, back);
                int second = back + _random.Next(-3, 12);
                ulong other = OneOf([.. AllHosts().Where(host => host != 1 && host != absent)]);
                Add(OneOf(Outages), other, second, Chance(30) ? Fault.ForEver : second + _random.Next(6, 50));
                break;
            case Theme.BadLink:
                Add(OneOf(FaultKind.Thin, FaultKind.Thin, FaultKind.Lossy, FaultKind.Far), Chance(75) ? 1 : AnyHost(), back, Fault.ForEver);
                break;
            case Theme.Disks:
                bool isShared = Chance(60);
                long syncMs = SizeOf(FaultKind.SlowDisk);
                _faults.AddRange(AllHosts()
                    .Where(host => isShared ? hosts[host - 1].RoundTripMs == 0 : host == 1)
                    .Select(host => new Fault(FaultKind.SlowDisk, host, from, back, syncMs)));
                break;
            case Theme.Congestion:
                long rate = RateOf(Between(0.5, 1.5));
                _faults.AddRange(AllHosts().Select(host => new Fault(FaultKind.Thin, host, from, back + 30, rate)));
                break;
            case Theme.Import:
                Add(FaultKind.Import, AnyHost(), from, Chance(80) ? Fault.ForEver : MovePlan.LatestFaultsEnd);
                break;
        }
    }

    /// <summary>Mostly begins near the start or the end of an earlier fault.</summary>
    private void AddAnyFault()
    {
        Fault? earlier = _faults.Count > 0 && Chance(70) ? OneOf([.. _faults]) : null;
        int from = earlier is null
            ? MovePlan.CalmEnd + _random.Next(60)
            : (earlier.IsLasting || Chance(50) ? earlier.From : earlier.Until) + _random.Next(-5, 12);
        FaultKind kind = Chance(45) ? OneOf(Outages) : OneOf(FaultKind.Thin, FaultKind.Lossy, FaultKind.Far, FaultKind.SlowDisk, FaultKind.Burst);
        bool lasts = !_faults.Exists(fault => fault.IsLasting) && Chance(20);
        Add(kind, AnyHost(), from, lasts ? Fault.ForEver : from + _random.Next(6, 40));
    }

    private void Add(FaultKind kind, ulong host, int from, int until)
    {
        from = Math.Clamp(from, MovePlan.CalmEnd, MovePlan.LatestFaultsEnd - 6);
        until = until == Fault.ForEver ? until : Math.Clamp(until, from + 6, MovePlan.LatestFaultsEnd);
        var added = new Fault(kind, host, from, until, SizeOf(kind));
        bool Collides(Fault fault) => fault.IsOutage && fault.Host == host && fault.From <= until && from <= fault.Until;
        if (!added.IsOutage || !_faults.Exists(Collides))
        {
            _faults.Add(added);
        }
    }

    private long SizeOf(FaultKind kind) => kind switch
    {
        FaultKind.Thin => RateOf(Between(0.3, 1.2)),
        FaultKind.Lossy => OneOf(5, 10, 20),
        FaultKind.Far => OneOf(100, 200),
        FaultKind.SlowDisk => OneOf(70, 70, 200, 700),
        FaultKind.Burst => _random.Next(180, 300),
        FaultKind.Import => _random.Next(3, 6),
        _ => 0,
    };

    private static bool IsCrippling(Fault fault) => fault.IsOutage || fault.Kind is FaultKind.Thin or FaultKind.Lossy;

    private long RateOf(double loads) => (long)(loads * Load) + ControlBytesPerSecond;

    private IEnumerable<ulong> AllHosts() => Enumerable.Range(1, _voters).Select(host => (ulong)host);

    private ulong AnyHost() => (ulong)_random.Next(1, _voters + 1);

    private double Between(double low, double high) => low + (_random.NextDouble() * (high - low));

    private bool Chance(int percent) => _random.Next(100) < percent;

    private T OneOf<T>(params ReadOnlySpan<T> choices) => choices[_random.Next(choices.Length)];
}
