using Microsoft.Extensions.Logging;
using WebEtcd.Node.Backups;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Backups;

public sealed class LastChangesTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-last-changes-");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stop_without_the_key_file_warns_only_of_unsaved_changes(bool hasUnsavedChanges)
    {
        string keyFile = Path.Combine(_root.FullName, "key");
        await File.WriteAllTextAsync(keyFile, new string('1', BackupKey.MinCharacters), TestContext.Current.CancellationToken);
        await using BackedUpNode member = await BackedUpNode.StartAsync(
            Path.Combine(_root.FullName, "data"),
            new ShiftedTime(),
            $"--backup-dir={Path.Combine(_root.FullName, "place")}",
            $"--backup-key-file={keyFile}");
        using CapturedLogs logs = new();
        member.Node.Get<ILoggerFactory>().AddProvider(logs);
        await member.PutAsync("key");
        await (hasUnsavedChanges ? Task.CompletedTask : member.SettleAsync());
        File.Delete(keyFile);

        await member.Backup.SaveLastChangesAsync();

        Assert.Equal(hasUnsavedChanges, logs.Lines.Any(line => line.Text.StartsWith("The last changes were not saved", StringComparison.Ordinal)));
    }
}
