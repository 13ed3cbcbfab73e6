using System.Xml.Linq;

namespace WebEtcd.Architecture.Tests;

/// <summary>The projects and their references.</summary>
public sealed class ProjectTests
{
    /// <summary>The references of each project.</summary>
    private static readonly Dictionary<string, string[]> ExpectedReferences = new()
    {
        ["src/Shared/Shared.csproj"] = [],
        ["src/Raft/Raft.csproj"] = [],
        ["src/StateMachine/StateMachine.csproj"] = ["Shared"],
        ["src/Storage/Storage.csproj"] = ["Raft", "Shared", "StateMachine"],
        ["src/Logic/Logic.csproj"] = ["Shared"],
        ["src/Dashboard/Dashboard.csproj"] = ["Logic", "Shared"],
        ["src/Http2/Http2.csproj"] = [],
        ["src/Peers/Peers.csproj"] = ["Raft", "Shared"],
        ["src/Cli/Cli.csproj"] = ["Logic", "Shared"],
        ["src/Node/Node.csproj"] = ["Cli", "Dashboard", "Http2", "Logic", "Peers", "Raft", "Shared", "StateMachine", "Storage"],
        ["src/Client/Client.csproj"] = [],
        ["src/Client.Aspire/Client.Aspire.csproj"] = [],
        ["src/Client.Configuration/Client.Configuration.csproj"] = ["Client"],
        ["src/Client.Hosting/Client.Hosting.csproj"] = ["Client"],
        ["src/Client.Locks/Client.Locks.csproj"] = ["Client"],
        ["bench/Bench/Bench.csproj"] = ["Shared"],
    };

    private static IReadOnlyList<string> Projects { get; } = [.. Repository.Files.Where(file => file.EndsWith(".csproj", StringComparison.Ordinal))];

    [Fact]
    public void Every_project_outside_the_tests_references_exactly_what_the_design_says()
    {
        var actual = Projects.Where(project => !project.StartsWith("tests/", StringComparison.Ordinal)).ToDictionary(project => project, References);
        Assert.Equal(ExpectedReferences.Keys.Order(StringComparer.Ordinal), actual.Keys.Order(StringComparer.Ordinal));
        Assert.All(actual, project => Assert.Equal(ExpectedReferences[project.Key], project.Value));
    }

    [Fact]
    public void Every_source_assembly_has_a_mirror_among_the_tests()
    {
        // Projects such as Client.Locks are tested together with Client.
        IEnumerable<string> missing = ExpectedReferences.Keys.Where(project => project.StartsWith("src/", StringComparison.Ordinal))
            .Select(project => Path.GetFileName(project).Split('.')[0])
            .Select(name => $"tests/{name}.Tests/{name}.Tests.csproj")
            .Except(Projects);
        Assert.Empty(missing);
    }

    [Fact]
    public void One_solution_contains_every_project()
    {
        string solution = Repository.Text("WebEtcd.sln").Replace('\\', '/');
        Assert.All(Projects, project => Assert.Contains($"\"{project}\"", solution, StringComparison.Ordinal));
        Assert.Single(Repository.Files, file => file.EndsWith(".sln", StringComparison.Ordinal) || file.EndsWith(".slnx", StringComparison.Ordinal));
    }

    [Fact]
    public void No_project_sets_a_package_version_of_its_own()
    {
        IEnumerable<string> own = Projects.SelectMany(project => XDocument.Parse(Repository.Text(project)).Descendants("PackageReference")
            .Where(reference => reference.Attribute("Version") is not null || reference.Attribute("VersionOverride") is not null)
            .Select(reference => $"{project}: {reference.Attribute("Include")?.Value}"));
        Assert.Empty(own);
    }

    [Fact]
    public void Every_central_package_stands_below_a_comment_that_says_why_it_is_there()
    {
        XElement[] groups = XDocument.Parse(Repository.Text("Directory.Packages.props")).Descendants("ItemGroup").ToArray();
        Assert.NotEmpty(groups.Elements("PackageVersion"));
        IEnumerable<string?> bare = groups.Elements("PackageVersion").Where(package => !package.NodesBeforeSelf().OfType<XComment>().Any()).Select(package => package.Attribute("Include")?.Value);
        Assert.Empty(bare);
    }

    private static string[] References(string project) =>
    [
        .. XDocument.Parse(Repository.Text(project)).Descendants("ProjectReference")
            .Select(reference => Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value.Replace('\\', '/')))
            .Order(StringComparer.Ordinal),
    ];
}
