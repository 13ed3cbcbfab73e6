using System.IO.Compression;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Packages;

/// <summary>Checks the license files of an unpacked artifact.</summary>
internal static class LicenseFiles
{
    /// <summary>Checks LICENSE and NOTICE, which every artifact has.</summary>
    public static void AssertOwn(string folder)
    {
        foreach (string name in (string[])["LICENSE", "NOTICE"])
        {
            Assert.Equal(File.ReadAllText(Path.Combine(SolutionFolder.Path, name)), File.ReadAllText(Path.Combine(folder, name)));
        }
    }

    /// <summary>Checks LICENSE and NOTICE at the root of a NuGet package.</summary>
    public static void AssertOwnInPackage(string package)
    {
        using TestDirectory unpacked = new();
        ZipFile.ExtractToDirectory(package, unpacked.Root);
        AssertOwn(unpacked.Root);
    }

    /// <summary>Also checks the texts of the libraries, which come with each copy of the program.</summary>
    public static void AssertOfProgram(string folder, bool hasRuntime)
    {
        AssertOwn(folder);
        (string Owner, string File)[] texts =
        [
            .. ShippedPackage.ReadAll().SelectMany(package => Directory.GetFiles(package.Folder, "*", SearchOption.AllDirectories)
                .Where(IsLicense)
                .Select(file => (package.Id, file))),
        ];
        Assert.NotEmpty(texts);
        Assert.All(texts, text =>
            Assert.Equal(File.ReadAllText(text.File), Read(text.Owner, Path.GetFileNameWithoutExtension(text.File))));
        Assert.NotEmpty(Read("Microsoft.AspNetCore.App.Internal.Assets", "THIRD-PARTY-NOTICES"));
        foreach (string runtime in hasRuntime ? ["Microsoft.NETCore.App", "Microsoft.AspNetCore.App"] : (string[])[])
        {
            Assert.Contains(".NET Foundation", Read(runtime, "LICENSE"), StringComparison.Ordinal);
            Assert.NotEmpty(Read(runtime, "THIRD-PARTY-NOTICES"));
        }

        string Read(string owner, string name) => File.ReadAllText(Path.Combine(folder, "licenses", owner, name + ".txt"));
    }

    private static bool IsLicense(string file) =>
        Array.Exists(["licen", "notice", "copying"], word => Path.GetFileName(file).Contains(word, StringComparison.OrdinalIgnoreCase));
}
