using WebEtcd.Logic.Formatting.Kubernetes;

namespace WebEtcd.Logic.Tests.Formatting.Kubernetes;

/// <summary>
/// The objects with which Kubernetes tests its own formats: one of every kind, as it is stored and as YAML. They are in the <c>testdata</c> of the public repository
/// kubernetes/api; a checkout of it is named by <c>WEBETCD_KUBERNETES_API</c>.
/// </summary>
public sealed class PublicObjectsTests
{
    [Fact]
    public void Every_kind_is_shown_as_the_yaml_of_kubernetes()
    {
        string? checkout = Environment.GetEnvironmentVariable("WEBETCD_KUBERNETES_API");
        Assert.SkipWhen(string.IsNullOrEmpty(checkout), "WEBETCD_KUBERNETES_API names no checkout of kubernetes/api.");

        // An event of a watch is an answer that says nothing of its own type, and nothing that is stored.
        string[] stored = [.. Directory.GetFiles(Path.Combine(checkout!, "testdata"), "*.pb", SearchOption.AllDirectories).Where(file => !file.EndsWith("WatchEvent.pb", StringComparison.Ordinal))];
        Assert.NotEmpty(stored);
        List<string> wrong = [];
        foreach (string file in stored.Where(file => File.Exists(Path.ChangeExtension(file, ".yaml"))))
        {
            var shown = KubernetesYaml.Of(File.ReadAllBytes(file), secrets: SecretDisplay.Shown, withManagedFields: true);
            string[] expected = File.ReadAllText(Path.ChangeExtension(file, ".yaml")).Split('\n');
            string[] actual = (shown?.Text ?? "damaged").Split('\n');
            int line = expected.Zip(actual).TakeWhile(pair => pair.First == pair.Second).Count();
            if (shown?.Problem is not null || line < Math.Max(expected.Length, actual.Length))
            {
                wrong.Add($"{file}:{line + 1}: {shown?.Problem}\n  expected {expected.ElementAtOrDefault(line)}\n  actual   {actual.ElementAtOrDefault(line)}");
            }
        }

        Assert.True(wrong.Count == 0, $"{wrong.Count} of {stored.Length} differ:\n{string.Join('\n', wrong.Take(40))}");
    }
}
