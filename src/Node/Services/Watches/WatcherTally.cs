using WebEtcd.Shared.Protos.Watchers;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Watches;

/// <summary>Adds up watchers by program in bounded memory. It keeps the programs and clients that need attention most.</summary>
internal sealed class WatcherTally
{
    /// <summary>When a list has twice this many rows, it is cut to this many.</summary>
    private const int KeptRows = 1000;

    private Dictionary<string, WatcherCounts> _programs = new(StringComparer.Ordinal);
    private List<(string Program, WatchingClient Client)> _clients = [];

    /// <summary>Exact, also when rows were dropped.</summary>
    public WatcherCounts Counts { get; private set; } = new();

    public void Add(string program, WatchingClient client)
    {
        Counts = Counts.Plus(client.Counts);
        AddRows(program, client.Counts, [client]);
    }

    public void Add(MemberWatchers member)
    {
        Counts = Counts.Plus(member.Counts);
        foreach (WatchingProgram program in member.Programs)
        {
            AddRows(program.Program, program.Counts, program.Clients);
        }
    }

    public IReadOnlyList<WatchingProgram> Programs()
    {
        var listed = WorstPrograms().Take(KeyWatchersReport.MaxPrograms).ToDictionary();
        ILookup<string, WatchingClient> clients = WorstClients()
            .Where(row => listed.ContainsKey(row.Program))
            .Take(KeyWatchersReport.MaxClients)
            .ToLookup(static row => row.Program, static row => row.Client, StringComparer.Ordinal);
        return [.. WorstPrograms().Take(listed.Count).Select(row => new WatchingProgram(row.Key, row.Value, [.. clients[row.Key]]))];
    }

    private static int UrgencyOf(WatcherCounts counts) =>
        (counts.Pending > 0 ? 4 : 0) + (counts.NotReading > 0 ? 2 : 0) + (counts.Behind > 0 ? 1 : 0);

    private void AddRows(string program, WatcherCounts counts, IEnumerable<WatchingClient> clients)
    {
        _programs[program] = _programs.TryGetValue(program, out WatcherCounts? before) ? before.Plus(counts) : counts;
        _clients.AddRange(clients.Select(client => (program, client)));
        if (_programs.Count >= 2 * KeptRows)
        {
            _programs = WorstPrograms().Take(KeptRows).ToDictionary(StringComparer.Ordinal);
        }

        if (_clients.Count >= 2 * KeptRows)
        {
            _clients = [.. WorstClients().Take(KeptRows)];
        }
    }

    private IEnumerable<KeyValuePair<string, WatcherCounts>> WorstPrograms() => _programs
        .OrderByDescending(static row => UrgencyOf(row.Value))
        .ThenByDescending(static row => row.Value.Total)
        .ThenBy(static row => row.Key, StringComparer.Ordinal);

    private IEnumerable<(string Program, WatchingClient Client)> WorstClients() => _clients
        .OrderByDescending(static row => UrgencyOf(row.Client.Counts))
        .ThenBy(static row => row.Client.MemberName, StringComparer.Ordinal)
        .ThenBy(static row => row.Client.StreamId);
}

/// <summary>The watchers of some keys on one member.</summary>
internal sealed record MemberWatchers(WatcherCounts Counts, IReadOnlyList<WatchingProgram> Programs);
