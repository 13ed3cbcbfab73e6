using System.Formats.Tar;
using System.Runtime.InteropServices;
using System.Text.Json;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Packages;

/// <summary>The container image, built with the documented command, runs with a file system in which only its volume is writable.</summary>
public sealed class ImageTests
{
    private const string Sandbox = "/usr/bin/bwrap";
    private static readonly Uri Key = new("/api/v1/keys/greeting", UriKind.Relative);

    [Fact]
    public async Task The_image_runs_with_a_read_only_root_and_keeps_its_data_in_the_volume()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has an image of its own");
        Assert.SkipUnless(File.Exists(Sandbox), "bubblewrap is missing, in which the image would run");
        using TestDirectory directory = new();
        JsonElement settings = await UnpackAsync(await PublishAsync(directory), directory["root"]);
        LicenseFiles.AssertOfProgram(Path.Combine(directory["root"], "app"), hasRuntime: true);
        Assert.Equal("1654", settings.GetProperty("User").GetString());
        Assert.Equal(["2379/tcp", "2380/tcp"], settings.GetProperty("ExposedPorts").EnumerateObject().Select(port => port.Name).Order(StringComparer.Ordinal));
        Directory.CreateDirectory(directory["volume"]);
        var ports = ServerPorts.Free();
        string[] entrypoint = [.. settings.GetProperty("Entrypoint").EnumerateArray().Select(part => part.GetString()!)];
        Assert.Equal(["/app/webetcd"], entrypoint);
        ServerProgram program = InContainer(settings, directory, entrypoint);
        string[] flags = ServerNode.AddressFlags(ports);

        await using (var first = ServerNode.LaunchWith(program, ports, flags))
        {
            await first.WaitHealthyAsync();
            CommandRun health = await CommandRun.OfAsync(program.File, [.. program.FirstArguments, "health", "--timeout=60", "--endpoints", ports.ClientUrl]);
            Assert.True(health.ExitCode == 0, health.Output + health.Errors);
            using HttpResponseMessage written = await first.Http.PutAsync(Key, new StringContent("hello"));
            Assert.True(written.IsSuccessStatusCode);
            Assert.Contains("<html", await first.Http.GetStringAsync(new Uri("/ui", UriKind.Relative)), StringComparison.Ordinal);
        }
        Assert.Equal(["webetcd"], Directory.GetFileSystemEntries(directory["volume"]).Select(Path.GetFileName));

        // kubeadm runs the first command, Talos and etcd-operator the second. Relative paths begin in /app.
        await File.WriteAllTextAsync(Path.Combine(directory["root"], "app", "backup.key"), new string('k', 32));
        foreach (string command in (string[])["etcd", "/usr/local/bin/etcd", "./webetcd"])
        {
            ServerProgram asEtcd = InContainer(settings, directory, command);
            var otherPorts = ServerPorts.Free();
            string[] otherFlags = [.. ServerNode.AddressFlags(otherPorts), "--backup-key-file=backup.key"];
            await using var next = ServerNode.LaunchWith(asEtcd, otherPorts, otherFlags);
            await next.WaitHealthyAsync();
            Assert.Equal("hello", await next.Http.GetStringAsync(Key));
        }
    }

    private static async Task<string> PublishAsync(TestDirectory directory)
    {
        await using BaseImage image = await BaseImage.ServeAsync();
        string[] arguments =
        [
            "publish", Path.Combine(SolutionFolder.Path, "src", "Node"), "-c", Checkout.Configuration, "-r", RuntimeInformation.RuntimeIdentifier, "--self-contained", "-t:PublishContainer",
            $"-p:ContainerArchiveOutputPath={directory["image.tar"]}", $"-p:ContainerBaseImage={image.Name}", "-p:RunAnalyzers=false",

            // If all other tests run with native code, this one also tests the file with the .NET runtime.
            .. ServerProgram.PublishedFile is null ? (string[])[] : ["-p:PublishAot=false"],

            // Compiling that file ahead of time takes three minutes, and changes nothing of the image but its program.
            .. LongRun.IsChosen ? (string[])[] : ["-p:PublishReadyToRun=false", "-p:PublishReadyToRunComposite=false"],
        ];
        await Checkout.DotNetAsync(arguments);
        return directory["image.tar"];
    }

    /// <summary>Unpacks the layers of the image into one folder, and returns its settings.</summary>
    private static async Task<JsonElement> UnpackAsync(string archive, string root)
    {
        string files = archive + ".files";
        await TarFile.ExtractToDirectoryAsync(archive, Directory.CreateDirectory(files).FullName, overwriteFiles: false);
        JsonElement image = JsonDocument.Parse(await File.ReadAllBytesAsync(Path.Combine(files, "manifest.json"))).RootElement[0];
        foreach (JsonElement layer in image.GetProperty("Layers").EnumerateArray())
        {
            // With tar, since the layer has an entry for the root directory itself.
            string[] arguments = ["-xzf", Path.Combine(files, layer.GetString()!), "-C", Directory.CreateDirectory(root).FullName];
            CommandRun run = await CommandRun.OfAsync("tar", arguments, deadline: Eventually.Deadline);
            Assert.True(run.ExitCode == 0, run.Errors);
        }
        return JsonDocument.Parse(await File.ReadAllBytesAsync(Path.Combine(files, image.GetProperty("Config").GetString()!))).RootElement.GetProperty("config");
    }

    /// <summary>The sandbox dies with the thread that has started it, and idle threads of the pool end. So a shell starts it.</summary>
    private static ServerProgram InContainer(JsonElement settings, TestDirectory directory, params string[] command) =>
        new("webetcd", "sh", ["-c", "\"$@\"; exit $?", "sh", Sandbox, .. ContainerOf(settings, directory), .. command]);

    /// <summary>Arguments of a sandbox with the user and the variables of the image, and with the network of this machine.</summary>
    private static IEnumerable<string> ContainerOf(JsonElement settings, TestDirectory directory) =>
    [
        "--die-with-parent", "--unshare-user", "--uid", settings.GetProperty("User").GetString()!, "--gid", settings.GetProperty("User").GetString()!,
        "--ro-bind", directory["root"], "/", "--proc", "/proc", "--dev", "/dev", "--tmpfs", "/tmp", "--bind", directory["volume"], "/home/app",
        "--clearenv", .. settings.GetProperty("Env").EnumerateArray().Select(variable => variable.GetString()!.Split('=', 2)).SelectMany(pair => (string[])["--setenv", pair[0], pair[1]]),
        "--chdir", settings.GetProperty("WorkingDir").GetString()!,
    ];
}
