// A protoc plugin that writes go.mod and go.sum for the generated stubs, unless they are already inside a Go module.
// These files are not shipped in the parent directory, because a copy of it would then leave the module that contains it.
package main

import (
	_ "embed"
	"os"
	"os/exec"
	"strings"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/types/pluginpb"
)

//go:embed go.mod
var goMod string

//go:embed go.sum
var goSum string

func main() {
	protogen.Options{}.Run(func(plugin *protogen.Plugin) error {
		plugin.SupportedFeatures = uint64(pluginpb.CodeGeneratorResponse_FEATURE_PROTO3_OPTIONAL)
		enclosing, err := exec.Command("go", "-C", "..", "env", "GOMOD").Output()
		if err != nil || strings.TrimSpace(string(enclosing)) != os.DevNull {
			return err
		}
		plugin.NewGeneratedFile("go.mod", "").P(strings.TrimSpace(goMod))
		plugin.NewGeneratedFile("go.sum", "").P(strings.TrimSpace(goSum))
		return nil
	})
}
