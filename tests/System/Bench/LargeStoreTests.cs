using WebEtcd.Bench.Cli;
using WebEtcd.Bench.LargeStore;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Bench;

public sealed class LargeStoreTests
{
    [Fact]
    public async Task A_store_is_listed_copied_restarted_compacted_defragmented_and_restored()
    {
        using var directory = new TestDirectory();
        string program = ServerProgram.Target() is { FirstArguments: [var assembly] } ? assembly : ServerProgram.Target().File;
        var options = LargeStoreOptions.Parse(new Flags(["--system", "webetcd", "--webetcd", program, "--keys", "2000", "--seconds", "1", "--directory", directory["run"]]));

        IReadOnlyList<Figure> figures = await LargeStoreRun.MeasureAsync(options.Systems[0], options);

        Assert.Equal(20, figures.Count);
        Assert.Equal([0, 0, 0], figures.Where(figure => figure.Title.StartsWith("failed puts", StringComparison.Ordinal)).Select(figure => figure.Value));
        Assert.InRange(figures.Single(figure => figure.Title == "disk space, GB").Value, 0.04, 1);
        Assert.Empty(Directory.EnumerateFileSystemEntries(directory["run"]));
    }
}
