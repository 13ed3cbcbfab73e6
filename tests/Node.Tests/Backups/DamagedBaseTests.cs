using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Shared.Copies;
using static WebEtcd.Node.Tests.Backups.BackedUpNode;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>The restore, the list and doctor agree on whether a chain with a damaged base can be restored.</summary>
public sealed class DamagedBaseTests : IDisposable
{
    /// <summary>All that follows the header of a base.</summary>
    private const int EndFrameBytes = 17;

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-damaged-base-");
    private readonly ShiftedTime _time = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Place => PathOf("place");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1, false)]
    [InlineData(EndFrameBytes, false)]
    [InlineData(EndFrameBytes, true)]
    [InlineData(EndFrameBytes + 1, false)]
    [InlineData(EndFrameBytes + 1, true)]
    public async Task A_base_is_usable_for_as_long_as_its_header_is_intact(int fromEnd, bool isCut)
    {
        long revision = await SaveChainAsync();
        string file = Assert.Single(Directory.GetFiles(Path.Combine(Place, ChainStore.Folder), "*.base"));
        byte[] bytes = await File.ReadAllBytesAsync(file, Cancellation);
        bytes[^fromEnd] ^= 0x10;
        await File.WriteAllBytesAsync(file, isCut ? bytes[..^fromEnd] : bytes, Cancellation);
        bool isUsable = fromEnd <= EndFrameBytes;

        await RunAsync(isUsable ? 0 : 1, "restore", Place, "--at=latest", "--data-dir", PathOf("target"));
        await RunAsync(isUsable ? 0 : 3, "list", Place, "--check=latest");
        string list = await RunAsync(isUsable ? 4 : 3, "list", Place, "--check=all");
        Assert.Contains($"{(isUsable ? "still usable" : "left out")}: {file} is damaged", list, StringComparison.Ordinal);
        Assert.DoesNotContain("intact", list, StringComparison.Ordinal);

        CopyListing compared = await SavedCopies.ReadAsync(new DirectoryPlace(Place), key: null, "", [], Cancellation, Cancellation);
        Assert.Equal(isUsable, compared.Copies.Any(copy => copy.Summary.Revision == revision));
        Assert.Equal(isUsable, compared.Faults.Count == 0);
    }

    /// <summary>Returns the revision of a write that only a change file has.</summary>
    private async Task<long> SaveChainAsync()
    {
        await using BackedUpNode member = await StartAsync(PathOf("data"), _time, "--backup-dir", Place);
        long revision = await member.PutAsync("key");
        await member.SettleAsync();
        return revision;
    }

    private string PathOf(string name) => Path.Combine(_root.FullName, name);
}
