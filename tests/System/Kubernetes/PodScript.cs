using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Kubernetes;

/// <summary>
/// Does the work of the kubelet for rendered objects: writes the shell command that runs a pod's container with its user, arguments,
/// variables and mounts, on a read-only root. Secrets and claims are folders.
/// </summary>
internal sealed partial class PodScript(JsonNode[] objects, TestDirectory directory)
{
    public const string Sandbox = "/usr/bin/bwrap";

    /// <summary>What the program needs of this machine, in place of the image.</summary>
    private static IEnumerable<string> ImageFolders =>
    [
        "/usr", "/lib", "/lib64", "/etc/ssl", "/etc/hosts", "/etc/nsswitch.conf", "/etc/ld.so.cache",
        Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..")),
        ServerProgram.PublishedFile ?? AppContext.BaseDirectory,
    ];

    /// <param name="owner">A StatefulSet or a Job.</param>
    public string CommandOf(JsonNode owner, string podName)
    {
        JsonNode pod = owner.At("spec.template.spec")!;
        JsonNode container = pod.Items("containers").Single();
        Assert.Null(container["command"]);
        Dictionary<string, string> variables = VariablesOf(container, podName);
        var program = ServerProgram.WebEtcd();
        IEnumerable<string> words =
        [
            Sandbox, "--die-with-parent", "--unshare-user", "--proc", "/proc", "--dev", "/dev",
            "--uid", pod.Text("securityContext.runAsUser"), "--gid", pod.Text("securityContext.runAsGroup"),
            .. container.Items("volumeMounts").SelectMany(mount => BindingOf(mount, pod, podName)),
            .. ImageFolders.SelectMany(path => (string[])["--ro-bind-try", path, path]),
            "--remount-ro", "/", "--chdir", "/", "--clearenv",
            "--setenv", "HOME", "/home/app", "--setenv", "PATH", Environment.GetEnvironmentVariable("PATH")!,
            .. variables.SelectMany(pair => (string[])["--setenv", pair.Key, pair.Value]),
            program.File, .. program.FirstArguments,
            .. container.Items("args").Select(argument => Expand(argument.ToString(), variables)),
        ];
        return string.Join(' ', words.Select(word => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'"));
    }

    /// <summary>Resolves the variables in their order, as Kubernetes does.</summary>
    public static Dictionary<string, string> VariablesOf(JsonNode container, string podName)
    {
        Dictionary<string, string> variables = [];
        foreach (JsonNode variable in container.Items("env"))
        {
            bool isName = variable.Text("valueFrom.fieldRef.fieldPath") == "metadata.name";
            variables.Add(variable.Text("name"), isName ? podName : Expand(variable.Text("value"), variables));
        }

        return variables;
    }

    private static string Expand(string text, Dictionary<string, string> variables) =>
        Reference().Replace(text, match => match.Value == "$$" ? "$" : variables.GetValueOrDefault(match.Groups[1].Value, match.Value));

    private string[] BindingOf(JsonNode mount, JsonNode pod, string podName)
    {
        string name = mount.Text("name");
        JsonNode? volume = pod.Items("volumes").SingleOrDefault(item => item.Text("name") == name);
        if (volume?["secret"] is { } secret)
        {
            return ["--ro-bind", WriteSecret(secret), mount.Text("mountPath")];
        }

        // A mount without a volume is a claim of the StatefulSet, which has this name.
        string folder = volume?.At("persistentVolumeClaim.claimName")?.ToString() ?? $"{name}-{podName}";
        return ["--bind", Directory.CreateDirectory(directory[folder]).FullName, mount.Text("mountPath")];
    }

    private string WriteSecret(JsonNode volume)
    {
        string name = volume.Text("secretName");
        JsonObject data = objects.OfKind("Secret").Single(secret => secret.Text("metadata.name") == name)["data"]!.AsObject();
        IEnumerable<(string Key, string File)> files = volume["items"] is null
            ? data.Select(pair => (pair.Key, pair.Key))
            : volume.Items("items").Select(item => (item.Text("key"), item.Text("path")));
        string folder = Directory.CreateDirectory(directory[name]).FullName;
        foreach ((string key, string file) in files)
        {
            File.WriteAllBytes(Path.Combine(folder, file), Convert.FromBase64String(data[key]!.ToString()));
        }

        return folder;
    }

    [GeneratedRegex(@"\$\$|\$\((\w+)\)")]
    private static partial Regex Reference();
}
