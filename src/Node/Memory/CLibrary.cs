using System.Runtime.InteropServices;

namespace WebEtcd.Node.Memory;

/// <summary>The C library that the process has loaded, whatever its name is.</summary>
internal static class CLibrary
{
    /// <summary>Zero where the library does not have the function.</summary>
    public static nint FindExport(string name) =>
        !OperatingSystem.IsWindows() && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), name, out nint address) ? address : 0;
}
