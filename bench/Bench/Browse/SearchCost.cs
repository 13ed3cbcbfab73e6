using System.Globalization;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Browse;

/// <summary>
/// Measures how much searches slow down puts. Clients send puts as fast as responses arrive, alternately alone and while all keys are searched once a second.
/// </summary>
internal static class SearchCost
{
    private const int Rounds = 5;
    private const int Clients = 16;
    private static readonly TimeSpan SearchPause = TimeSpan.FromSeconds(1);

    public static async Task PrintAsync(BrowseOptions options, IReadOnlyList<(string Name, Func<Task> Run)> searches)
    {
        List<double> ratesAlone = [];
        List<double>[] ratesDuringSearch = [.. searches.Select(_ => new List<double>())];
        await PutAsync(options);
        for (int round = 0; round < Rounds; round++)
        {
            ratesAlone.Add(await PutAsync(options));
            for (int i = 0; i < searches.Count; i++)
            {
                ratesDuringSearch[i].Add(await PutDuringSearchAsync(options, searches[i].Run));
            }
        }

        double rateAlone = Spread.MedianOf(ratesAlone);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"puts, {Clients} clients: {rateAlone:N0} /s"));
        for (int i = 0; i < searches.Count; i++)
        {
            double median = Spread.MedianOf(ratesDuringSearch[i]);
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  beside '{searches[i].Name}' once a second: {median:N0} /s, {median / rateAlone:F2}x"));
        }
    }

    private static async Task<double> PutDuringSearchAsync(BrowseOptions options, Func<Task> search)
    {
        using CancellationTokenSource end = new();
        Task searching = SearchAsync(search, end.Token);
        double rate = await PutAsync(options);
        await end.CancelAsync();
        await searching;
        return rate;
    }

    private static async Task SearchAsync(Func<Task> search, CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            await search();
            await Task.Delay(SearchPause, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task<double> PutAsync(BrowseOptions options) => (await Load.RunAsync(new LoadOptions
    {
        Load = LoadKind.Put,
        Server = options.Server,
        Clients = Clients,
        Connections = Clients,
        Seconds = options.PutSeconds,
    })).PerSecond;
}
