using WebEtcd.Testing;

namespace WebEtcd.Architecture.Tests;

/// <summary>Compares NOTICE with the restored packages, including those that only other packages reference.</summary>
public sealed class NoticeTests
{
    private static readonly Dictionary<string, string> Headings = new()
    {
        ["Apache-2.0"] = "Under the Apache License 2.0",
        ["MIT"] = "Under the MIT License",
        ["BSD-2-Clause"] = "Under the 2-Clause BSD License",
        ["BSD-3-Clause"] = "Under the 3-Clause BSD License",
    };

    [Fact]
    public void Every_library_of_the_program_is_listed_with_its_license_and_copyright()
    {
        IReadOnlyList<ShippedPackage> packages = ShippedPackage.ReadAll();
        Assert.Contains(packages, package => package.Id == "AWSSDK.Core");
        Assert.All(packages, package =>
        {
            string heading = Assert.Contains(package.Metadata("license") ?? "none", Headings);
            string[] lines = [.. Repository.Lines("NOTICE")
                .SkipWhile(line => !line.StartsWith(heading, StringComparison.Ordinal))
                .TakeWhile(line => line.Length > 0)];
            int entry = Array.FindIndex(lines, line => line.Trim().Split(", ").Contains(package.Id));
            Assert.True(entry >= 0, $"NOTICE lacks {package.Id} below '{heading}'");
            Assert.Contains(package.Metadata("copyright") ?? "Copyright", lines[entry + 1], StringComparison.Ordinal);
        });
    }
}
